/**
 * Estimates the CPU and memory requests of the pods that Rook's operator creates, with the defaults of its charts.
 * Source: github.com/rook/rook, v1.19.10: deploy/charts/rook-ceph/values.yaml,
 * deploy/charts/rook-ceph-cluster/values.yaml, pkg/operator/ceph/csi/operator_driver.go.
 */
import { valueAt } from "../config/schema-tree.ts";
import { acceptsPods } from "../model/scheduling.ts";
import { listAt } from "../talos/config/patches/stack-patches.ts";
import type { ClusterFacts, NodePlan, Values } from "./addon.ts";
import { type PodRequests, type Requests, requestsIn, sumOf } from "./requests.ts";

const daemonDefaults = {
  mon: { memoryMiB: 1024, cores: 1 },
  mgr: { memoryMiB: 512, cores: 0.5 },
  osd: { memoryMiB: 4096, cores: 1 },
  logcollector: { memoryMiB: 100, cores: 0.1 },
  crashcollector: { memoryMiB: 60, cores: 0.1 },
  exporter: { memoryMiB: 50, cores: 0.05 },
} satisfies Record<string, Requests>;

export function operatorRequests(values: Values): PodRequests {
  return { ...requestsIn(values.resources, { memoryMiB: 128, cores: 0.2 }), pods: 1 };
}

/**
 * Returns the default requests of the CSI drivers. Up to 1.19, the chart takes them as YAML text, so requests that the
 * stack file overrides are not counted.
 */
export function driverRequests(facts: ClusterFacts, values: Values): PodRequests[] {
  const csi: Values = Object(values.csi);
  const nodes = facts.nodes.flatMap((node) => (acceptsPods(facts, node) ? node.name : []));
  const ofDriver = (name: string, cores: number): PodRequests[] => [
    ...(csi[`csi${name}PluginResource`] ? [] : [{ memoryMiB: 640, cores: 0.3, pods: nodes }]),
    ...(csi[`csi${name}ProvisionerResource`]
      ? []
      : [{ memoryMiB: 1024, cores, pods: Number(csi.provisionerReplicas ?? 2) }]),
  ];
  return [
    ...(csi.enableRbdDriver === false ? [] : ofDriver("RBD", 0.4)),
    ...(csi.enableCephfsDriver === false ? [] : ofDriver("CephFS", 0.65)),
  ];
}

export function daemonRequests(facts: ClusterFacts, values: Values): PodRequests[] {
  const at = (...path: string[]): unknown => valueAt(values.cephClusterSpec, path);
  if (at("external", "enable")) return [];
  const of = (name: keyof typeof daemonDefaults): Requests => requestsIn(at("resources", name), daemonDefaults[name]);
  const withLog = (daemon: Requests): Requests => sumOf([daemon, of("logcollector")]);
  const osds = osdNodes(facts, values).map(({ name }) => name);
  const servers = listAt(values, "cephFileSystems").map((each) => Object(valueAt(each, ["spec", "metadataServer"])));
  return [
    { ...withLog(of("osd")), pods: osds },
    { ...sumOf([of("crashcollector"), of("exporter")]), pods: [...new Set(osds)] },
    ...(["mon", "mgr"] as const).map((name) => ({ ...withLog(of(name)), pods: Number(at(name, "count") ?? 1) })),
    ...servers.map(({ resources, activeCount = 1 }) => ({ ...withLog(requestsIn(resources)), pods: 2 * activeCount })),
  ];
}

/**
 * Returns the node of each OSD. The disks that a device filter matches are unknown, so it counts as one OSD on each
 * node that can have a data disk.
 */
export function osdNodes(facts: ClusterFacts, values: Values): NodePlan[] {
  const named = listAt<{ name: string; devices?: unknown[] }>(values, "cephClusterSpec.storage.nodes");
  if (named.length === 0) return facts.nodes.filter((node) => acceptsPods(facts, node) && node.vm?.disks.length !== 1);
  return facts.nodes.flatMap((node) =>
    named.flatMap(({ name, devices }) => (name === node.name ? Array<NodePlan>(devices?.length || 1).fill(node) : [])),
  );
}
