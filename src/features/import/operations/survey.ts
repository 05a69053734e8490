/** Finds the nodes of a running cluster. All requests only read. */
import type { KubernetesObject, Versions } from "../../../model/facts.ts";
import { explained, messageOf } from "../../../model/message.ts";
import { observe } from "../../../model/observation.ts";
import { onlineNodes } from "../../../model/offline.ts";
import { canonicalAddress } from "../../../model/ranges.ts";
import type { AnyNode, RunningCluster } from "../../../operations/clients/cluster-description.ts";
import type { GateNode } from "../../../operations/clients/cluster-nodes.ts";
import { readRecords } from "../../../operations/clients/helm-storage.ts";
import { listObjects } from "../../../operations/clients/kubectl.ts";
import { LiveCluster, type Tools } from "../../../operations/clients/live-cluster.ts";
import type { NodeObject } from "../../../operations/clients/objects.ts";
import type { NodeAddress } from "../../../operations/clients/talosctl.ts";
import { type NodeDetails, type RunningNode, readDetails, readNode } from "./running-node.ts";

type Access = Pick<RunningCluster, "name" | "talos" | "talosconfig">;

/** Running parts of a cluster that has a stack file. */
export interface Survey {
  /** Objects of downstream clusters that record former defaults, without secret data. @default none */
  credentials?: KubernetesObject[];
  /** Nodes that accept the credentials; at least one control plane. */
  nodes: RunningNode[];
  /** Nodes of the cluster that do not answer, or are offline. */
  silent: AnyNode[];
  /** Helm releases as `<namespace>/<name>`; undefined if Kubernetes does not answer. */
  releases?: Set<string>;
}

export interface DiscoveredCluster {
  /** Control planes first, each role by name. */
  nodes: NodeDetails[];
  /** Addresses of the etcd members by their names. */
  peers: Map<string, string>;
}

/** Number of nodes that are queried at the same time. */
const atOnce = 4;

/**
 * Asks the planned nodes. Those that neither answer nor are in Kubernetes have not been deployed.
 * @throws Error if the running cluster has other nodes than the stack file
 */
export async function surveyCluster(access: Access, planned: AnyNode[], file: string): Promise<Survey> {
  const asked = onlineNodes(planned);
  const tools = await new LiveCluster({ ...access, nodes: asked }).connect();
  const answers = await inBatches(asked, (node) => readNode(tools.talosctl, node).catch(messageOf));
  const nodes = answers.filter((answer) => typeof answer !== "string");
  if (!nodes.some(({ role }) => role === "controlplane")) throw noControlPlane(asked, answers);
  for (const [index, answer] of answers.entries()) {
    const { name, role, address } = asked[index] as GateNode;
    if (typeof answer === "string" || (answer.name === name && answer.role === role)) continue;
    throw new Error(`${address} is the ${answer.role} ${answer.name}, but ${file} has the ${role} ${name} there`);
  }
  const missing = planned.filter(({ name }) => !nodes.some((node) => node.name === name));
  // Without the releases, the caller warns that Kubernetes does not answer.
  const listed = await observe(() => Promise.all([listNodes(tools), listReleases(tools)]));
  const [members, releases] = listed.isKnown ? listed.value : [];
  const names = members?.map(({ name }) => name);
  const others = names?.filter((name) => !planned.some((node) => node.name === name)) ?? [];
  if (others.length > 0) {
    throw new Error(
      `the cluster has nodes that are not in ${file} (${others.join(", ")}); add them to the file, or delete them from Kubernetes if they no longer exist`,
    );
  }
  // A machine in maintenance mode needs a configuration, even if Kubernetes remembers it.
  const stages = await inBatches(missing, async (node) => {
    const stage = node.isOffline ? undefined : await observe(() => tools.talosctl.stage(node));
    return stage?.isKnown ? stage.value : "unknown";
  });
  const silent = missing.filter(
    ({ name }, index) => stages[index] !== "maintenance" && (names?.includes(name) ?? true),
  );
  return { nodes, silent, releases };
}

/**
 * Reads a cluster that has no stack file.
 * @param addresses of which one must be a control plane
 * @param installTools is called once the cluster's versions are known
 * @throws Error if Kubernetes or a node does not answer
 */
export async function discoverCluster(
  access: Access,
  addresses: string[],
  installTools?: (versions: Versions) => Promise<void>,
): Promise<DiscoveredCluster> {
  const given = addresses.map((address) => ({ name: "the node", address }));
  const { talosctl } = await new LiveCluster({ ...access, nodes: [] }).connect();
  const answers = await inBatches(given, (node) => readNode(talosctl, node).catch(messageOf));
  const controlPlanes = answers.flatMap((each) => (typeof each === "string" || each.role === "worker" ? [] : each));
  const [first] = controlPlanes;
  if (!first) throw noControlPlane(given, answers);
  await installTools?.(first);
  const tools = await new LiveCluster({ ...access, talos: first.talos, nodes: controlPlanes }).connect();
  const members = await explained("cannot list the nodes in Kubernetes", listNodes(tools));
  const nodes = await inBatches(members, async ({ name, addresses: internal }) => {
    const node = await readNode(tools.talosctl, { name, address: internal[0] ?? "" }).catch((error: unknown) => {
      throw new Error(`${messageOf(error)}; start the node, or delete it from Kubernetes if it no longer exists`);
    });
    if (node.name !== name)
      throw new Error(`${name} and ${node.name} have the same address in Kubernetes; delete the old node`);
    return readDetails(tools.talosctl, node, internal);
  });
  const peers = (await tools.talosctl.etcdMembers(first)).map(({ hostname, address }) => [hostname, address] as const);
  const order = (node: RunningNode) => `${node.role} ${node.name}`;
  return {
    nodes: nodes.toSorted((a, b) => order(a).localeCompare(order(b), "en", { numeric: true })),
    peers: new Map(peers),
  };
}

function noControlPlane(asked: NodeAddress[], answers: (RunningNode | string)[]): Error {
  const lines = answers.map((answer, index) =>
    typeof answer === "string" ? answer : `${answer.name} (${asked[index]?.address}) is a worker`,
  );
  const hint = "the talosconfig must be one of this cluster, with the role os:admin";
  return new Error([`no control plane returns the cluster's secrets; ${hint}:`, ...lines.slice(0, 5)].join("\n  "));
}

async function listNodes({ kubectl }: Tools): Promise<{ name: string; addresses: string[] }[]> {
  const nodes = await listObjects<NodeObject>(kubectl, "nodes");
  return nodes.map(({ metadata: { name }, status }) => ({
    name,
    addresses: (status?.addresses ?? []).flatMap(({ type, address }) =>
      type === "InternalIP" ? canonicalAddress(address) : [],
    ),
  }));
}

async function listReleases({ kubectl }: Tools): Promise<Set<string>> {
  const records = await readRecords(kubectl);
  return new Set(records.map(({ metadata: { namespace, labels } }) => `${namespace}/${labels.name}`));
}

async function inBatches<T, R>(items: readonly T[], work: (item: T) => Promise<R>): Promise<R[]> {
  const results: R[] = [];
  for (let first = 0; first < items.length; first += atOnce) {
    results.push(...(await Promise.all(items.slice(first, first + atOnce).map(work))));
  }
  return results;
}
