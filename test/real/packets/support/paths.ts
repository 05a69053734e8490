/** Connections that must work or fail, in both address families. */
import assert from "node:assert/strict";
import type { Family } from "../../../../model/facts.ts";
import { familyOf } from "../../../../model/ranges.ts";
import { administrator, type DataCenter, visitor } from "./data-center.ts";
import { type Machine, ports } from "./guest.ts";
import { type Node, ofFamily } from "./node.ts";

export interface Path {
  from: Machine;
  /** @default the machine chooses */
  sources?: string[];
  to: Machine;
  addresses: string[];
  port: number;
  /** Source addresses that must arrive. @default any */
  seen?: string[];
}

/** Returns a line for each connection that has another result. */
export async function unexpected(paths: Path[], isOpen = true): Promise<string[]> {
  const lines = paths.flatMap(({ from, sources, to, addresses, port, seen }) =>
    addresses.map(async (address) => {
      const source = sources ? ofFamily(sources, familyOf(address)) : "";
      const [result, peer = ""] = await from.call<string[]>("connect", { address, port, source });
      const isExpected = isOpen
        ? result === to.name && (!seen || seen.includes(peer))
        : !peer && result !== "interrupted";
      return isExpected ? [] : `${from.name} ${source} -> ${address} port ${port}: ${result} ${peer}`;
    }),
  );
  assert.notEqual(lines.length, 0);
  return (await Promise.all(lines)).flat();
}

/** @param retries allows routes to converge */
export async function assertOpen(paths: Path[], retries = 8): Promise<void> {
  const lines = await unexpected(paths);
  if (lines.length === 0 || retries === 0) return assert.deepEqual(lines, []);
  await paths[0]?.from.run("sleep 2");
  return assertOpen(paths, retries - 1);
}

export async function assertClosed(paths: Path[]): Promise<void> {
  assert.deepEqual(await unexpected(paths, false), []);
}

/** Sends a packet of a size that must not be fragmented, and fails unless it is answered. */
export function ping(from: Node, to: Node, family: Family, size: number): Promise<string> {
  const payload = size - (family === "ipv4" ? 28 : 48);
  return from.machine.run(`ping -n -c 1 -w 3 -M do -s ${payload} ${ofFamily(to.plan.addresses, family)}`);
}

function between(from: Node, to: Node, addresses: string[], port: number, sources?: string[]): Path {
  return { from: from.machine, to: to.machine, addresses, port, sources };
}

function hasRoutedLoadBalancers({ cluster: { facts } }: Node): boolean {
  return facts.addresses.mode === "vlan" || facts.addresses.bgp !== undefined;
}

/** Returns addresses that other machines only learn by BGP, if the node uses it. */
function routed({ cluster }: Node, addresses: string[]): string[] {
  return cluster.facts.addresses.bgp ? addresses : [];
}

type Paths = (node: Node, others: { peer: Node; strangers: Node[]; outside: Machine }) => Path[];

/** Paths that are open with and without the firewall. */
export const allowed = {
  "between nodes on two hosts": (node, { peer }) => [between(peer, node, node.plan.addresses, ports.etcd)],
  "from pods to pods and kubelets": (node, { peer }) => [
    between(peer, node, node.pods, ports.https, peer.pods),
    between(peer, node, node.plan.addresses, ports.kubelet, peer.pods),
  ],
  "from the management ranges to the Talos API": ({ machine: to, plan }, { outside: from }) => [
    { from, sources: administrator, to, addresses: plan.addresses, port: ports.talos },
  ],
  "to loopbacks": (node, { peer, outside: from }) => [
    between(peer, node, routed(node, node.plan.loopbacks), ports.etcd),
    { from, sources: administrator, to: node.machine, addresses: routed(node, node.plan.loopbacks), port: ports.talos },
  ],
  "to load balancers": (node, { strangers, outside: from }) =>
    !hasRoutedLoadBalancers(node)
      ? []
      : [
          { from, sources: visitor, to: node.machine, addresses: node.loadBalancers, port: ports.https, seen: visitor },
          ...strangers.map((stranger) => between(stranger, node, node.loadBalancers, ports.https)),
        ],
  "by the default route": ({ machine: from }, { outside: to }) => [{ from, to, addresses: visitor, port: ports.https }],
} satisfies Record<string, Paths>;

/** Paths that only the firewall closes. */
export const filtered = {
  "from another cluster to nodes and pods": (node, { strangers }) =>
    strangers.flatMap((stranger) => [
      between(stranger, node, [...node.plan.addresses, ...routed(node, node.plan.loopbacks)], ports.talos),
      between(stranger, node, routed(node, node.pods), ports.https),
    ]),
  "from other ranges to the Kubernetes API": ({ machine: to, plan }, { outside: from }) => [
    { from, sources: visitor, to, addresses: plan.addresses, port: ports.kubernetes },
  ],
  "from pods and the management ranges to etcd": (node, { peer, outside: from }) => [
    between(peer, node, node.plan.addresses, ports.etcd, peer.pods),
    { from, sources: administrator, to: node.machine, addresses: node.plan.addresses, port: ports.etcd },
  ],
} satisfies Record<string, Paths>;

/** Returns the paths for each node of both clusters. */
export function pathsOf({ nodes, outside }: DataCenter, ...kinds: Paths[]): Path[] {
  const all = Object.values(nodes).flat();
  return all.flatMap((node) => {
    const strangers = all.filter(({ cluster }) => cluster !== node.cluster);
    const peer = all.find((each) => each !== node && !strangers.includes(each)) ?? assert.fail();
    return kinds.flatMap((paths) => paths(node, { peer, strangers, outside }));
  });
}
