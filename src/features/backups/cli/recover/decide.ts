/** Decides what a recovery does with each state and each cluster. Pure functions. */

import { deployedOf } from "../../../../cli/state/deployed.ts";
import { type ExportedState, resourcesOf } from "../../../../cli/state/format.ts";
import { decided } from "../../../../model/guards.ts";
import { isOfFamily } from "../../../../model/resource-types.ts";
import { allowed, refused, type Verdict } from "../../../../model/verdict.ts";
import type { NodeRemains, Remains } from "../../operations/restore/surviving-nodes.ts";
import { noSnapshot } from "../commands.ts";
import type { ManagedRemains } from "../recovering.ts";
import type { DataList, Journal } from "../recovery-file/records.ts";
import { removalHint } from "../recovery-file/stale-state.ts";
import { compareAge, isDestroyed, versionOf } from "../recovery-file/versions.ts";
import { shortList } from "./file-warnings.ts";
import type { Loss } from "./prune-state.ts";

/** `restore` and `replace` write the saved state. All others say why the state in the backend stays. */
export type StateStep = "restore" | "replace" | "current" | "newer" | "destroyed" | "unrelated";

export function stateStep(savedState: ExportedState, ownState: ExportedState = {}): StateStep {
  const [saved, own] = [versionOf(savedState), versionOf(ownState)];
  if (!own.origin) return isDestroyed(own, saved.timeMs) ? "destroyed" : "restore";
  if (own.origin !== saved.origin) {
    // An `up` in an empty backend has failed before it created anything.
    const isBare = resourcesOf(ownState).every(({ custom, type }) => !custom || isOfFamily(type, "pulumi"));
    return isBare && deployedOf(savedState).hasSecrets ? "replace" : "unrelated";
  }
  if (compareAge(own, saved) === 0) return "current";
  return compareAge(own, saved) < 0 ? "replace" : "newer";
}

/** @param file location of the recovery file */
export function backendVerdict(stack: string, step: StateStep | undefined, file: string): Verdict {
  const problem = `the backend has another deployment of stack ${stack} than ${file}; ${removalHint(stack)}`;
  return decided("recover-state", step === "unrelated" ? refused(problem) : allowed);
}

export type ClusterStep =
  | { action: "none" }
  /** etcd runs, but nodes or add-ons are missing. */
  | { action: "deploy"; lostNodes: string[] }
  /** `etcd` is the value for `restore --from`. */
  | { action: "rebuild"; lostNodes: string[]; etcd: string }
  | { action: "blocked"; reason: string };

export interface Circumstances extends ManagedRemains {
  /** Value of `--etcd`. @default none */
  etcd?: string;
  /** @default no recovery was interrupted */
  journal?: Journal;
  /** Whether a restore of etcd was interrupted. @default false */
  isRestoring?: boolean;
  /** Nodes that wait for repair. An empty etcd would not know their volumes. @default none */
  offline?: string[];
  /** PVCs and databases whose data can be outside the nodes. An empty etcd would not know them. @default none */
  remote?: string[];
  /** Whether the lost cluster has left the state, and the new one has no bootstrap yet. @default false */
  isUnstarted?: boolean;
}

/** Returns the items with data that no node is known to have. */
export function remoteIn(data: DataList | undefined): string[] {
  return (data?.items ?? [])
    .filter(({ nodes, hasNoData }) => nodes.length === 0 && !hasNoData)
    .map(({ namespace, name }) => `${namespace}/${name}`);
}

/** Refuses a state that the cluster does not accept. With a quorum, only single nodes can have other keys. */
export function keysVerdict(stack: string, { hasQuorum, nodes }: Remains): Verdict {
  const foreign = namesOf(nodes.filter(({ state }) => state === "foreign"));
  const problem =
    `the keys of stack ${stack} are not accepted by ${foreign.join(", ")}: they are from another cluster, or from before a rotation; ` +
    "choose another recovery file with --from, or add --state-only to skip this check";
  return decided("recover-keys", foreign.length > 0 && !hasQuorum ? refused(problem) : allowed);
}

export function clusterStep(remains: Remains, given: Circumstances): ClusterStep {
  const step = stepFor(remains, given);
  const verdict = decided("recover-remains", step.action === "blocked" ? refused(step.reason) : allowed);
  if (verdict.kind === "refused") return blocked(verdict.text);
  return step.action === "blocked" ? { action: "none" } : step;
}

function stepFor({ hasQuorum, nodes, alarm }: Remains, given: Circumstances): ClusterStep {
  if (alarm) return blocked(alarm);
  const { journal, isRestoring } = given;
  const those = (state: NodeRemains["state"], role?: NodeRemains["role"]) =>
    nodes.filter((node) => node.state === state && node.role === (role ?? node.role));
  const lostNodes = [...new Set([...(journal?.lostNodes ?? []), ...namesOf(those("lost"))])];
  if (given.isUnstarted) {
    if ((given.etcd ?? noSnapshot) === noSnapshot) return { action: "rebuild", lostNodes, etcd: noSnapshot };
    return blocked(
      "its recovery has begun with an empty etcd; finish it without --etcd, or destroy the stack, remove it from the backend, " +
        "and choose a recovery file from before the loss with --from",
    );
  }
  if (hasQuorum && !(journal?.etcd && isRestoring))
    return journal || lostNodes.length > 0 ? { action: "deploy", lostNodes } : { action: "none" };
  // The machines can be booting. `up` and `restore` wait for them, and refuse to delete the data of etcd.
  if (journal?.etcd && (isRestoring || !journal.hasEtcd))
    return { action: "rebuild", lostNodes, etcd: given.etcd ?? journal.etcd };

  const survivors = namesOf(those("alive", "controlplane"));
  if (survivors.length > 0) {
    return blocked(
      `etcd has no quorum, but its data can still be on ${survivors.join(", ")}; see docs/recovery.md#etcd-has-no-quorum`,
    );
  }
  const etcd = given.etcd ?? (those("alive").length > 0 || given.hasDownstreamVms ? "latest" : undefined);
  const unknown = those("unknown", etcd ? "controlplane" : undefined);
  if (unknown.length > 0) return blocked(unknown.map(({ reason }) => reason).join("; "));
  if (!given.etcd && given.stoppedDownstreamVms?.length) {
    return blocked(
      `VMs of its downstream clusters do not run: ${given.stoppedDownstreamVms.join(", ")}; start them in Proxmox VE, ` +
        "or add --etcd latest if Cluster API may replace these workers and delete their disks",
    );
  }
  if (!etcd && given.downstreamDoubt) {
    return blocked(
      `VMs of its downstream clusters can still exist (${given.downstreamDoubt}); ` +
        `add --etcd latest if they do, or --etcd ${noSnapshot} if they are lost`,
    );
  }
  const kept = [...namesOf(those("idle")), ...(given.offline ?? [])];
  if (!etcd && kept.length === 0 && given.remote?.length) {
    return blocked(
      `etcd is lost, but the data of ${shortList(given.remote)} can be outside the nodes; name this cluster, and ` +
        `add --etcd latest if that storage has survived, or --etcd ${noSnapshot} if it is lost`,
    );
  }
  if (etcd || kept.length === 0) return { action: "rebuild", lostNodes, etcd: etcd ?? noSnapshot };
  return blocked(
    `etcd is lost, but volumes can still exist on ${kept.join(", ")}; ` +
      `add --etcd latest if they do, or --etcd ${noSnapshot} if these nodes were installed again`,
  );
}

/**
 * Returns what leaves the state. A snapshot or a running etcd still knows the lost nodes, so they stay in it, unless the
 * stack file no longer has them. `up` removes a control plane from a running etcd.
 * @param planned names in the stack file. @default all
 */
export function lossOf(
  step: ClusterStep,
  { hasQuorum, nodes }: Remains,
  { planned, offline = [], isBootstrapped }: { planned?: string[]; offline?: string[]; isBootstrapped: boolean },
): Loss {
  const lost = nodes.filter(({ state }) => state === "lost");
  const isEtcdGone =
    !hasQuorum && nodes.every(({ role, state }) => role === "worker" || state === "lost" || state === "idle");
  const isEmpty = isBootstrapped && isEtcdGone && step.action === "rebuild" && step.etcd === noSnapshot;
  const isNew = !isBootstrapped || (isEmpty && offline.length === 0 && lost.length === nodes.length);
  const leaves = ({ name, role }: NodeRemains): boolean =>
    isNew || (planned?.includes(name) === false && (role === "worker" || isEtcdGone));
  return { vms: namesOf(lost.filter(({ hasVm }) => !hasVm)), nodes: namesOf(lost.filter(leaves)), isEmpty };
}

export function blocked(reason: string): ClusterStep {
  return { action: "blocked", reason };
}

function namesOf(nodes: NodeRemains[]): string[] {
  return nodes.map(({ name }) => name);
}
