/** The plan and the result of a recovery. `--json` prints the same values. */
import { isDeepStrictEqual } from "node:util";
import { causeLines } from "../../../../cli/summary/platform-text.ts";
import { orrery } from "../../../../config/command-name.ts";
import type { PlatformHealth } from "../../../../operations/observed/platform/types.ts";
import { isRestoreNotice } from "../../operations/data/record.ts";
import { ageText } from "../backup-status.ts";
import { noSnapshot } from "../commands.ts";
import { removalHint } from "../recovery-file/stale-state.ts";
import type { Confirmed } from "./confirm-restored.ts";
import type { ClusterStep, StateStep } from "./decide.ts";
import type { KeysStep } from "./new-keys/decide.ts";

interface Aged {
  time: string;
  ageSeconds: number;
}

/** Expected result. */
interface PlannedData extends Pick<Confirmed, "kept" | "missing"> {
  /** @default etcd gets none, or the user has named it */
  snapshot?: Aged & { name: string };
  restored: (Aged & { item: string })[];
}

export type ClusterRecovery = ClusterStep &
  Partial<Confirmed> & {
    cluster: string;
    warnings: string[];
    planned?: PlannedData;
    /** With `--new-keys`: the first step that this run had to do. */
    newKeys?: KeysStep;
    /** File that keeps an incomplete recovery open. */
    record?: string;
    /**
     * Health of the add-ons after the recovery. It does not affect `ok`, because another recovery would not repair them.
     */
    platform?: PlatformHealth;
    error?: string;
  };

export interface Recovery {
  ok: boolean;
  /** Location and time of the recovery file. */
  file: string;
  time: string;
  backend: string;
  /** With `usesCopy`, the action concerns a copy in the backend, which replaces a damaged state. */
  states: { stack: string; action: StateStep; usesCopy?: boolean }[];
  clusters: ClusterRecovery[];
  warnings: string[];
}

export function writtenStates({ states }: Pick<Recovery, "states">): string[] {
  return states.flatMap(({ stack, action }) => (action === "restore" || action === "replace" ? stack : []));
}

/** Returns the states that come back, from the recovery file or from a copy. */
function restoredStates(recovery: Recovery): string[] {
  const written = writtenStates(recovery);
  return recovery.states.flatMap(({ stack, usesCopy }) => (usesCopy || written.includes(stack) ? stack : []));
}

export function hasChanges(recovery: Recovery): boolean {
  return restoredStates(recovery).length > 0 || recovery.clusters.some((step) => "lostNodes" in step);
}

/** Returns whether two plans for a cluster have the same steps. Their backups and warnings can differ. */
export function hasSameSteps(one: ClusterRecovery, other: ClusterRecovery): boolean {
  const stepsOf = (plan: ClusterRecovery): unknown[] => [
    plan.newKeys ?? "build",
    plan.action,
    plan.action === "blocked" && plan.reason,
    "lostNodes" in plan && plan.lostNodes,
    plan.action === "rebuild" && plan.etcd,
  ];
  return isDeepStrictEqual(stepsOf(one), stepsOf(other));
}

/** @param reassesses whether the run checks each cluster again, and can then recover one that is blocked now */
export function planLines({ file, time, backend, states, clusters, warnings }: Recovery, reassesses = false): string[] {
  const linesOf = (step: ClusterRecovery): string[] =>
    reassesses && step.action === "blocked"
      ? [`cluster ${step.cluster}: check it again in a later step; at the moment, ${step.reason.split("; ")[0]}`]
      : clusterLines(step);
  return [
    `recovery file: ${file}, saved at ${time}`,
    `backend: ${backend}`,
    ...states.map((state) => `state of ${state.stack}: ${stateText(state)}`),
    ...clusters.flatMap(linesOf),
    ...warnings.map((text) => `warning: ${text}`),
  ];
}

function stateText({ stack, action, usesCopy }: Recovery["states"][number]): string {
  if (usesCopy && action !== "replace") return "restore a copy in the backend, which is newer than the recovery file";
  const texts: Record<StateStep, string> = {
    restore: "restore",
    replace: "replace an outdated one, and keep a copy of that",
    current: "keep, because it is current",
    newer: "keep, because it is newer",
    destroyed: `keep, because the stack was destroyed later; ${removalHint(stack)}`,
    unrelated: "keep, because it is from another deployment",
  };
  return texts[action];
}

export function clusterLines(step: ClusterRecovery): string[] {
  const { snapshot, restored = [], kept = [], missing = [] } = step.planned ?? {};
  const when = ({ time, ageSeconds }: Aged): string => `${time}, ${ageText(ageSeconds)} old`;
  const details = [
    ...(snapshot ? [`restore etcd from its snapshot of ${when(snapshot)}`] : []),
    ...restored.map((each) => `restore ${each.item} from its backup of ${when(each)}`),
    ...kept.map(({ item }) => `keep ${item}`),
    ...missing.map(({ item, reason }) => `does not come back: ${item}: ${reason}`),
    ...step.warnings.map((text) => `warning: ${text}`),
  ];
  return [
    `cluster ${step.cluster}: ${keysTexts[step.newKeys ?? "build"]}${stepText(step)}`,
    ...details.map((text) => `  ${text}`),
  ];
}

const keysTexts: Record<KeysStep, string> = {
  verify: "back up its data, and test the backups; delete all its VMs, and reset its bare metal; create new keys; ",
  delete: "delete its remaining VMs, and reset its bare metal; create new keys; ",
  drop: "create new keys; ",
  build: "",
};

function stepText(step: ClusterStep): string {
  if (step.action === "none") return "change no node";
  if (step.action === "blocked") return `cannot be recovered yet: ${step.reason}`;
  const steps = step.lostNodes.length > 0 ? [`install ${step.lostNodes.join(", ")} where needed`] : [];
  if (step.action === "rebuild") {
    steps.push(
      step.etcd === noSnapshot
        ? "start an empty etcd"
        : `restore etcd from ${step.etcd}; reboot the workers that run pods`,
    );
  }
  return [...steps, "deploy the stack file"].join("; ");
}

export function resultLines(recovery: Recovery): string[] {
  const { ok, clusters } = recovery;
  const written = restoredStates(recovery);
  const missing = clusters.flatMap(({ cluster, missing = [] }) =>
    missing.map(({ item, reason }) => `  ${cluster}: ${item}: ${reason}`),
  );
  return [
    written.length > 0 ? `restored the state of ${written.join(", ")}` : "no state had to be restored",
    ...clusters.flatMap(clusterResult),
    ...(missing.length > 0 ? ["did not come back:", ...missing] : []),
    ...(ok ? [] : ["next: fix the cause, then run the same command again"]),
    ...clusters.flatMap(({ cluster, record }) => (record ? `to accept ${cluster} as it is, delete ${record}` : [])),
  ];
}

function clusterResult(step: ClusterRecovery): string[] {
  const { cluster, error, restored = [], kept = [], isComplete, warnings } = step;
  if (error !== undefined) return [`${cluster}: failed: ${error.replaceAll("\n", "\n  ")}`];
  if (step.action === "blocked") return [`${cluster}: not recovered: ${step.reason}`];
  // `up` warns about each restore, because it is unexpected there.
  const isListed = (text: string): boolean => restored.some(({ time }) => isRestoreNotice(text, time));
  return [
    `${cluster}: ${isComplete === false ? "runs, but not all data has come back" : doneText(step)}`,
    ...restored.map(({ item, time }) => `  restored ${item} from its backup of ${time}`),
    ...kept.map(({ item }) => `  kept the data of ${item}`),
    ...platformResult(step),
    ...warnings.filter((text) => !isListed(text)).map((text) => `  warning: ${text}`),
  ];
}

function doneText({ newKeys, action, platform }: ClusterRecovery): string {
  if (action === "none" && !newKeys) return "no node was changed";
  const keys = newKeys ? " with new keys" : "";
  if (!platform || platform.state === "healthy") return `recovered${keys}`;
  return `the nodes run${keys}, but ${platform.state === "unknown" ? "the health is unknown" : "the cluster is not healthy yet"}`;
}

function platformResult({ cluster, platform }: ClusterRecovery): string[] {
  if (!platform) return [];
  const groups = [...Map.groupBy(platform.addons, ({ state }) => state)];
  return [
    ...groups.map(([state, addons]) => `  add-ons ${state}: ${addons.map(({ name }) => name).join(", ")}`),
    ...causeLines(platform.causes),
    ...(platform.state === "healthy" ? [] : [`  to wait for the rest: ${orrery(`status ${cluster} --wait --strict`)}`]),
  ];
}
