/** The plan and the result of a recovery. `--json` prints the same values. */
import { cliWithoutStack } from "../../config/command-name.ts";
import { noSnapshot } from "../backup/commands.ts";
import type { DataReport } from "../recovery-file/records.ts";
import type { ClusterStep, StateStep } from "./decide.ts";

export type ClusterRecovery = ClusterStep &
  Partial<DataReport> & { cluster: string; warnings: string[]; error?: string };

export interface Recovery {
  ok: boolean;
  /** Location and time of the recovery file. */
  file: string;
  time: string;
  backend: string;
  states: { stack: string; action: StateStep }[];
  clusters: ClusterRecovery[];
  warnings: string[];
}

export function writtenStates({ states }: Pick<Recovery, "states">): string[] {
  return states.flatMap(({ stack, action }) => (action === "restore" || action === "replace" ? stack : []));
}

export function hasChanges(recovery: Recovery): boolean {
  return writtenStates(recovery).length > 0 || recovery.clusters.some((step) => "lostNodes" in step);
}

export function removalHint(stack: string): string {
  const pulumi = cliWithoutStack("pulumi");
  return `to use the saved state, keep the output of \`${pulumi} stack export -s ${stack}\`, and run \`${pulumi} stack rm ${stack} --force --preserve-config\``;
}

export function planLines({ file, time, backend, states, clusters, warnings }: Recovery): string[] {
  return [
    `recovery file: ${file}, saved at ${time}`,
    `backend: ${backend}`,
    ...states.map(({ stack, action }) => `state of ${stack}: ${stateText(stack, action)}`),
    ...clusters.flatMap(clusterLines),
    ...warnings.map((text) => `warning: ${text}`),
  ];
}

function stateText(stack: string, action: StateStep): string {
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
  return [`cluster ${step.cluster}: ${stepText(step)}`, ...step.warnings.map((text) => `  warning: ${text}`)];
}

function stepText(step: ClusterStep): string {
  if (step.action === "none") return "change no node";
  if (step.action === "blocked") return `cannot be recovered yet: ${step.reason}`;
  const steps = step.lostNodes.length > 0 ? [`install ${step.lostNodes.join(", ")} where needed`] : [];
  if (step.action === "rebuild") {
    steps.push(
      step.etcd === noSnapshot
        ? "start an empty etcd; restore the data from its backups"
        : `restore etcd from ${step.etcd}; reboot the workers that run pods`,
    );
  }
  return [...steps, "deploy the stack file"].join("; ");
}

export function resultLines(recovery: Recovery): string[] {
  const { ok, clusters } = recovery;
  const written = writtenStates(recovery);
  const missing = clusters.flatMap(({ cluster, missing = [] }) =>
    missing.map(({ item, reason }) => `  ${cluster}: ${item}: ${reason}`),
  );
  return [
    written.length > 0 ? `restored the state of ${written.join(", ")}` : "no state had to be restored",
    ...clusters.flatMap(clusterResult),
    ...(missing.length > 0 ? ["did not come back:", ...missing] : []),
    ...(ok ? [] : ["next: fix the cause, then run the same command again"]),
  ];
}

function clusterResult(step: ClusterRecovery): string[] {
  const { cluster, error, restored = [], warnings } = step;
  if (error !== undefined) return [`${cluster}: failed: ${error.replaceAll("\n", "\n  ")}`];
  if (step.action === "blocked") return [`${cluster}: not recovered: ${step.reason}`];
  return [
    `${cluster}: ${step.action === "none" ? "no node was changed" : "recovered"}`,
    ...restored.map(({ item, time }) => `  restored ${item} from its backup of ${time}`),
    ...warnings.map((text) => `  warning: ${text}`),
  ];
}
