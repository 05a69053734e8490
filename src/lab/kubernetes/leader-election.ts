/**
 * Leases of the controller manager and the scheduler. An election only takes place when a client reads them.
 * Source: github.com/kubernetes/client-go, tools/leaderelection.
 */
import { sha256 } from "../../util/checksums.ts";
import type { KubernetesObject, MirrorPod, RunningNode } from "../talos/interface.ts";
import { timestamp } from "../world/clock.ts";
import type { ClusterApi } from "./api.ts";
import type { Leadership } from "./state.ts";

const components = ["kube-controller-manager", "kube-scheduler"];
export const leaseMs = 15_000;
const renewalMs = 2000;

interface Candidate extends MirrorPod {
  node: RunningNode;
}

export function isElection({ kind, metadata }: KubernetesObject): boolean {
  return kind === "Lease" && metadata.namespace === "kube-system" && components.includes(metadata.name);
}

export function electionsOf(api: ClusterApi, running: RunningNode[]): KubernetesObject[] {
  const { nowMs } = api.world.clock;
  // The first control plane bootstraps the cluster and leads, in whichever order the VMs were created.
  const nodes = running.toSorted((a, b) => a.name.localeCompare(b.name));
  return components.flatMap((name) => {
    const candidates = nodes.flatMap((node): Candidate[] => {
      const pod = node.staticPods?.[name];
      return pod?.isReady ? [{ ...pod, node }] : [];
    });
    const leader = elect(api.state.leaders?.[name], candidates, nowMs);
    if (!leader) return [];
    api.state.leaders = { ...api.state.leaders, [name]: leader };
    const [acquireTime, renewTime] = [leader.sinceMs, leader.renewedMs].map(timestamp);
    const spec = { holderIdentity: leader.identity, leaseDurationSeconds: leaseMs / 1000, acquireTime, renewTime };
    return [
      { apiVersion: "coordination.k8s.io/v1", kind: "Lease", metadata: { name, namespace: "kube-system" }, spec },
    ];
  });
}

/** Another holder makes the leader exit. */
export function takeLease(api: ClusterApi, { metadata: { name }, spec }: KubernetesObject): void {
  const leader = api.state.leaders?.[name];
  if (!leader) return;
  Object.assign(leader, { identity: spec.holderIdentity, container: "", renewedMs: api.world.clock.nowMs });
  api.world.record("leader.evicted", `${name}-${leader.node}`);
}

function elect(last: Leadership | undefined, candidates: Candidate[], nowMs: number): Leadership | undefined {
  const holder = candidates.find(({ container }) => container === last?.container);
  if (last && holder && !holder.exitsAsLeader)
    return { ...last, renewedMs: nowMs - ((nowMs - last.renewedMs) % renewalMs) };
  if (last && nowMs < last.renewedMs + leaseMs) return last;
  // The previous leader has restarted, and is the last one to find the lease expired.
  const next = candidates[(candidates.findIndex(({ node }) => node.name === last?.node) + 1) % candidates.length];
  if (!next) return last;
  const { node, container, exitsAsLeader } = next;
  const sinceMs = last || exitsAsLeader ? nowMs : node.runningSinceMs;
  const identity = `${node.name}_${sha256(`${container}/${sinceMs}`).slice(0, 8)}`;
  return { identity, node: node.name, container, sinceMs, renewedMs: nowMs };
}
