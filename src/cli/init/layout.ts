/** Turns the answers into the settings of the stack files. */
import { controlPlaneRange, nodeName, workerRange } from "../../talos/nodes/node-members.ts";
import { type Answers, listOf, valueOn } from "./answers.ts";
import type { PoolSize } from "./cluster-size.ts";
import type { Session } from "./connect.ts";
import { numberIn } from "./free-addresses.ts";
import { chosenHosts, chosenNetworks, sizeFor, storageOn } from "./proposals.ts";
import type { Survey } from "./survey.ts";

type Pool = Partial<PoolSize> & { count: number; firstSuffix?: number };
type Server = { endpoint?: string; insecure?: true };

/** Values that are undefined are not written. */
export interface Layout {
  server?: Server;
  hosts: Record<string, Server & { bridge?: string; imageStorage?: string; diskStorage?: string }>;
  storages: Record<string, { shared: boolean; content: string[] }>;
  imageStorage: string;
  diskStorage: string;
  nameServers?: string[];
  link: { bridge: string; vlanId?: number; mtu?: number };
  controlPlanes: Pool;
  workers: Pool;
  overrides?: Record<string, { addresses: string[] }>;
}

/** Returns the layout from the user's input alone, without asking a host. */
export function typedLayout(answers: Answers): Layout {
  const { "image-storage": imageStorage = "", "disk-storage": diskStorage = "", bridge = "" } = answers;
  const storage = (name: string) => ({ name, isShared: listOf(answers["shared-storages"]).includes(name) });
  const hosts = listOf(answers.hosts);
  // Three control plane nodes need three hosts. With fewer, one host would hold the etcd quorum anyway.
  const count = hosts.length < 3 ? 1 : 3;
  return {
    hosts: Object.fromEntries(hosts.map((name) => [name, {}])),
    storages: storagesOf({ iso: [storage(imageStorage)], images: [storage(diskStorage)] }),
    imageStorage,
    diskStorage,
    link: { bridge },
    controlPlanes: { count },
    workers: { count: Math.max(count, 2) },
  };
}

export type HostLayout = Pick<Layout, "server" | "hosts" | "storages" | "imageStorage" | "diskStorage">;
type Servers = Pick<Session, "endpoint" | "insecure">[];

export function hostLayout(answers: Answers, found: Survey, servers: Servers): HostLayout {
  const hosts = chosenHosts(found, answers);
  const serverAt = (endpoint: string | undefined): Server => ({
    endpoint,
    insecure: servers.some((each) => each.endpoint === endpoint && each.insecure) || undefined,
  });
  const usual = (key: keyof Answers) => valueOn(hosts[0]?.name ?? "", answers[key]);
  const settings = hosts.map(({ name, endpoint }) => {
    const own = (key: keyof Answers) => unless(valueOn(name, answers[key]), usual(key));
    const server = servers.length > 1 ? serverAt(endpoint) : {};
    return [
      name,
      { ...server, bridge: own("bridge"), imageStorage: own("image-storage"), diskStorage: own("disk-storage") },
    ];
  });
  return {
    server: servers.length > 1 ? {} : serverAt(servers[0]?.endpoint),
    hosts: Object.fromEntries(settings),
    storages: storagesOf({
      iso: hosts.map((host) => storageOn(host, answers["image-storage"])),
      images: hosts.map((host) => storageOn(host, answers["disk-storage"])),
    }),
    imageStorage: usual("image-storage"),
    diskStorage: usual("disk-storage"),
  };
}

export function foundLayout(answers: Answers, found: Survey, servers: Servers): Layout {
  const hosts = chosenHosts(found, answers);
  const networks = chosenNetworks(found, answers);
  const ofHosts = networks.find(({ range }) => range === answers.network);
  return {
    ...hostLayout(answers, found, servers),
    // From another network, the nodes may not reach the nameservers of the hosts.
    nameServers: ofHosts?.gateway ? hosts[0]?.nameServers : undefined,
    link: {
      bridge: valueOn(hosts[0]?.name ?? "", answers.bridge),
      vlanId: ofHosts?.vlanId,
      mtu: unless(Math.min(1500, ...networks.map(({ mtu }) => mtu)), 1500),
    },
    ...nodesOf(answers, found),
  };
}

function nodesOf(answers: Answers, found: Survey): Pick<Layout, "controlPlanes" | "workers" | "overrides"> {
  const { cluster = "", network = "" } = answers;
  const all = chosenHosts(found, answers).map(({ name }) => name);
  // The program places the nodes of a pool on its hosts in turn.
  const pool = ({ hosts, ...size }: PoolSize): Pool => ({
    count: hosts.length,
    ...size,
    hosts: hosts.every((_, index) => hosts.includes(all[index % all.length] ?? "")) ? undefined : [...new Set(hosts)],
  });
  const size = sizeFor(found, answers);
  const [controlPlanes, workers] = [pool(size.controlPlanes), pool(size.workers)];
  const addresses = listOf(answers.addresses);
  // Start the suffixes at the first worker's address, so that workers added later get the addresses that follow.
  const number = addresses.map((address) => numberIn(network, address))[controlPlanes.count] ?? 0;
  const firstSuffix =
    number >= workerRange.first && number + workers.count - 1 <= workerRange.last ? number : workerRange.first;
  const overrides = (name: string, first: number, some: string[]) =>
    some.flatMap((address, index) =>
      numberIn(network, address) === first + index
        ? []
        : [[nodeName(cluster, name, first + index, first), { addresses: [address] }]],
    );
  return {
    controlPlanes,
    workers: { ...workers, firstSuffix: unless(firstSuffix, workerRange.first) },
    overrides: Object.fromEntries([
      ...overrides("cp", controlPlaneRange.first, addresses.slice(0, controlPlanes.count)),
      ...overrides("wk", firstSuffix, addresses.slice(controlPlanes.count)),
    ]),
  };
}

function storagesOf(byContent: Record<string, { name: string; isShared: boolean }[]>): Layout["storages"] {
  const uses = Object.entries(byContent).flatMap(([content, storages]) =>
    storages.map((each) => ({ ...each, content })),
  );
  return Object.fromEntries(
    [...Map.groupBy(uses, ({ name }) => name)].map(([name, same]) => [
      name,
      { shared: same.every(({ isShared }) => isShared), content: [...new Set(same.map(({ content }) => content))] },
    ]),
  );
}

function unless<T>(value: T, usual: T): T | undefined {
  return value === usual ? undefined : value;
}
