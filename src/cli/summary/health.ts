/** Derives the overall health of a cluster from the data that `status` has read. Pure functions. */
import { type Condition, plannedAbsence } from "../../operations/conditions/conditions.ts";
import { etcdProblems } from "../../operations/etcd/summary.ts";
import { factsOfState } from "../../operations/health/node-states.ts";
import { stateOf } from "../../operations/observed/platform/causes.ts";
import type { PlatformHealth } from "../../operations/observed/platform/types.ts";
import { causesOf } from "./platform-text.ts";
import type { ClusterSummary } from "./stack-summary.ts";

/** The health of a cluster, as `--json` prints it. */
export interface Health {
  /** Only covers the nodes, etcd and the machines of downstream clusters. */
  state: "healthy" | "degraded" | "unreachable" | "shut down";
  /** Also counts add-ons, conditions of nodes and health checks. Absent if they were not asked for. */
  overall?: PlatformHealth["state"];
  /** One line for people: `healthy, 3 of 3 nodes ready`. */
  text: string;
  /** Empty only if `state` is healthy. */
  problems: string[];
}

/** A component that does not answer never counts as healthy. Nodes that the stack file marks as offline are ignored. */
export function healthOf(summary: ClusterSummary, conditions: readonly Condition[]): Health {
  const { nodes: all, etcd, downstream, platform } = summary;
  const nodes = all.filter(({ offline }) => !offline);
  const expected = nodes.filter(({ name }) => !plannedAbsence(conditions, name));
  const ongoing = conditions.map(({ text }) => text);
  const isShutDown = conditions.some(({ kind }) => kind === "shutdown");
  if (isShutDown && expected.length === 0) return { state: "shut down", text: "shut down", problems: ongoing };
  // During a shutdown, `status` does not ask etcd.
  const controlPlanes = isShutDown ? [] : expected.flatMap(({ name, role }) => (role === "controlplane" ? name : []));
  const ofEtcd = etcdProblems(etcd, controlPlanes);
  if (nodes.every(({ state }) => state === "unknown")) {
    const problems = ["the Kubernetes API does not answer", ...ofEtcd, ...ongoing];
    return { state: "unreachable", ...(platform && { overall: "unknown" }), text: "unreachable", problems };
  }
  const problems = [
    ...expected.flatMap(({ name, state }) => (state === "ready" ? [] : `${name} is ${state}`)),
    ...ofEtcd,
    ...downstream.flatMap(({ name, state, machines }) =>
      machines?.ready && machines.ready === machines.total ? [] : `downstream cluster ${name}: ${state}`,
    ),
    ...downstream.flatMap(({ name, problems = [] }) => problems.map((text) => `downstream cluster ${name}: ${text}`)),
    ...ongoing,
  ];
  const state = problems.length > 0 ? "degraded" : "healthy";
  const ready = expected.filter((node) => factsOfState(node.state).isReady).length;
  const offline = all.length > nodes.length ? `, ${all.length - nodes.length} offline` : "";
  const overall = state === "healthy" ? stateOf(causesOf(summary)) : state;
  const unready = platform?.addons.filter((addon) => addon.state === "failed" || addon.state === "pending").length;
  const addons = unready ? `, ${unready} of ${platform.addons.length} add-ons not ready` : "";
  const text = `${overall}, ${ready} of ${all.length} nodes ready${offline}${addons}`;
  return { state, ...(platform && { overall }), text, problems };
}

/** Returns the problems of a cluster except a host's maintenance, during which the cluster can keep working. */
export function withoutMaintenance(problems: readonly string[], conditions: readonly Condition[] = []): string[] {
  return problems.filter((problem) => !conditions.some(({ kind, text }) => kind === "maintenance" && text === problem));
}
