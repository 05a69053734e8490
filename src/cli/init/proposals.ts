/** Replaces the defaults of the questions with what the hosts have, and checks the answers against that. */
import { checkVlan, type FoundNetwork } from "../doctor/host-networks.ts";
import { addressSearch, inRange, rangeQuestions, tooFewAddresses } from "./address-questions.ts";
import { type Answers, listOf, type Question, type Questions, questions, valueOn } from "./answers.ts";
import { type ClusterSize, clusterSize } from "./cluster-size.ts";
import { addressIn, type IsAnswering, isInRange, isPrivate } from "./free-addresses.ts";
import type { FoundHost, FoundStorage, Survey } from "./survey.ts";

export function chosenHosts({ hosts }: Survey, answers: Answers): FoundHost[] {
  return hosts.filter(({ name }) => listOf(answers.hosts).includes(name));
}

/** Returns the storage that an answer, which has passed its check, gives a host. */
export function storageOn(host: FoundHost, answer: string | undefined): FoundStorage {
  return host.storages.find(({ name }) => name === valueOn(host.name, answer)) as FoundStorage;
}

/** Returns the networks of the chosen bridges. */
export function chosenNetworks(found: Survey, answers: Answers): FoundNetwork[] {
  return chosenHosts(found, answers).flatMap(({ name, networks }) =>
    networks.filter(({ bridge }) => bridge === valueOn(name, answers.bridge)),
  );
}

export const ipv6Step =
  "put your IPv6 network into the stack file: node_modules/orrery/docs/networks.md#a-network-without-ipv4";

export function hasOnlyIpv6({ hosts }: Survey): boolean {
  const networks = hosts.flatMap((host) => host.networks);
  return networks.some(({ isIpv6Only }) => isIpv6Only) && !networks.some(({ range }) => range);
}

export function sizeFor(found: Survey, answers: Answers): ClusterSize {
  return clusterSize(
    chosenHosts(found, answers).map((host) => ({ ...host, disks: storageOn(host, answers["disk-storage"]) })),
  );
}

/** @param pool to propose */
export function proposals(found: Survey, pool: string, isAnswering: IsAnswering): Questions {
  const names = found.hosts.map(({ name }) => name);
  const freeIds = Array.from({ length: 254 }, (_, index) => ((101 + index) % 254) + 1).filter(
    (id) => !found.vmIds.some((vmId) => vmId > id * 1000 && vmId < id * 1000 + 254),
  );
  const changes: { [Name in keyof Questions]?: Partial<Question> } = {
    hosts: {
      suggest: () => names.join(","),
      check: (answer) =>
        listOf(answer).length > 0 && listOf(answer).every((name) => names.includes(name))
          ? undefined
          : `some of ${names.join(", ")}`,
    },
    "image-storage": perHost(found, "a storage with the content iso", (host) => storagesFor(host, "iso")),
    "disk-storage": perHost(found, "a storage with the content images", (host) => storagesFor(host, "images")),
    "shared-storages": {
      suggest: () => undefined,
      requires: "--endpoint none, because the hosts report what they share",
    },
    pool: { suggest: () => pool },
    id: {
      suggest: () => String(freeIds[0]),
      check: (id) =>
        freeIds.map(String).includes(id)
          ? undefined
          : `a number from 1 to 254 whose VM IDs are free, such as ${freeIds[0]}`,
    },
    bridge: perHost(found, "a bridge", ({ networks }, hosts) => {
      const ranges = hosts.flatMap((host) => host.networks.flatMap(({ range }) => range ?? []));
      const common = networks.filter(({ range }) => range === (ranges.find(isPrivate) ?? ranges[0]));
      return [...new Set([...common, ...networks].map(({ bridge }) => bridge))];
    }),
    network: {
      suggest: (earlier) => commonRange(found, earlier) ?? "",
      unknown: hasOnlyIpv6(found)
        ? `the bridges only have IPv6 addresses, and init only proposes IPv4 networks; choose vlan, then ${ipv6Step}`
        : "the bridges have no common IPv4 network with private addresses; give an IPv4 range, or vlan for a new VLAN",
      check: (network, earlier) =>
        questions.network.check?.(network, earlier) ?? checkNetwork(found, { ...earlier, network }),
    },
    gateway: {
      suggest: inRange(
        (range, earlier) =>
          chosenNetworks(found, earlier).find(({ gateway = "" }) => isInRange(range, gateway))?.gateway ??
          addressIn(range, 1),
      ),
      check: (address, { network = "" }) => (isInRange(network, address) ? undefined : `an address in ${network}`),
    },
    ...addressQuestions(found, isAnswering),
  };
  const all = Object.entries(questions).map(([name, each]) => [name, { ...each, ...changes[name as keyof Questions] }]);
  return Object.fromEntries(all);
}

/** Returns a network that every bridge has, apart from those without an address. */
function commonRange(found: Survey, answers: Answers): string | undefined {
  const ofHosts = listOf(answers.hosts)
    .map((hosts) => chosenNetworks(found, { ...answers, hosts }).flatMap(({ range }) => range ?? []))
    .filter((ranges) => ranges.length > 0);
  return ofHosts[0]?.find((range) => isPrivate(range) && ofHosts.every((ranges) => ranges.includes(range)));
}

/** Returns what is allowed, if VMs cannot join the VLAN in which the hosts have their addresses. */
function checkNetwork(found: Survey, answers: Answers): string | undefined {
  const { network: cidr = "", id, bridge } = answers;
  const vlanId =
    cidr === "vlan" ? Number(id) : chosenNetworks(found, answers).find(({ range }) => range === cidr)?.vlanId;
  const [problem] = chosenHosts(found, answers).flatMap(({ name, networks }) =>
    checkVlan(name, networks, { bridge: valueOn(name, bridge), vlanId, nodeSubnets: [{ cidr }] }),
  );
  return problem && `another network (${problem.message}; ${problem.fix})`;
}

/** Returns the storages for a content, the best first. */
function storagesFor({ storages }: FoundHost, kind: "iso" | "images"): string[] {
  // The token can delete the backups on its image storage, and a storage for backups is often too slow for etcd.
  const rank = ({ writable, content }: FoundStorage) =>
    (writable.includes(kind) ? 0 : 2) + Number(content.includes("backup"));
  // The largest of several storages for backups probably has them.
  const space = ({ content, freeGiB }: FoundStorage) =>
    Math.round(kind === "iso" && content.includes("backup") ? freeGiB : -freeGiB);
  return storages
    .filter(({ content, freeGiB }) => content.includes(kind) && freeGiB >= 1)
    .sort((a, b) => rank(a) - rank(b) || space(a) - space(b))
    .map(({ name }) => name);
}

/** Returns a question whose answer can differ between the hosts: `local-lvm,pve02=tank`. */
function perHost(
  found: Survey,
  subject: string,
  choices: (host: FoundHost, all: FoundHost[]) => string[],
): Partial<Question> {
  const offers = (earlier: Answers) =>
    chosenHosts(found, earlier).map((host, _, all) => ({ host: host.name, names: choices(host, all) }));
  return {
    suggest(earlier) {
      const all = offers(earlier);
      const lacking = all.find(({ names }) => names.length === 0);
      if (lacking) {
        throw new Error(
          `${lacking.host} needs ${subject}, but the credentials see none that can be used; add one, or omit the host with --hosts`,
        );
      }
      const usual = all[0]?.names[0];
      return [usual, ...all.flatMap(({ host, names: [best] }) => (best === usual ? [] : `${host}=${best}`))].join(",");
    },
    check(answer, earlier) {
      const all = offers(earlier);
      const others = listOf(answer).filter((part) => !all.some(({ host }) => part.startsWith(`${host}=`)));
      const isUsable = all.every(({ host, names }) => names.includes(valueOn(host, answer)));
      if (isUsable && others.length <= 1 && !others[0]?.includes("=")) return undefined;
      const existing = all.map(({ host, names }) => `${host} has ${names.join(", ")}`).join("; ");
      return `${subject}, and <host>=<name> for each host that differs (${existing})`;
    },
  };
}

function addressQuestions(
  found: Survey,
  isAnswering: IsAnswering,
): Record<"dhcp" | "vip" | "addresses", Partial<Question>> {
  const search = addressSearch(new Map(found.addresses), isAnswering);
  const { find, check } = search;
  const counts = (earlier: Answers) => {
    const { controlPlanes, workers } = sizeFor(found, earlier);
    return [controlPlanes.hosts.length, workers.hosts.length] as const;
  };
  return {
    ...rangeQuestions(search),
    addresses: {
      unknown: tooFewAddresses,
      suggest: inRange(async (_, earlier) => {
        const [controlPlanes, workers] = counts(earlier);
        const first = await find(earlier, 11, controlPlanes);
        const all = [...first, ...(await find(earlier, 21, workers, first))];
        return all.length === controlPlanes + workers ? all.join(",") : "";
      }),
      check: (answer, earlier) =>
        check(
          listOf(answer),
          counts(earlier).reduce((a, b) => a + b),
          earlier,
        ),
    },
  };
}
