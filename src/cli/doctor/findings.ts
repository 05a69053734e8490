import { describe, type Problem, type StackFiles } from "../../config/index.ts";
import { counted } from "../../model/counted.ts";
import type { NodePlan, VmPlan } from "../../model/facts.ts";
import type { Unknown } from "../../model/observation.ts";
import type { ClusterPlan } from "../../program/plan/plan.ts";

export interface Diagnosis {
  /** An error makes `up` fail. A warning concerns later operations, or is not certain. */
  severity: "error" | "warning";
  message: string;
  fix: string;
  /** Step of the manual that was skipped. @default none, for a site without downstream clusters */
  step?: string;
}

export interface CheckResult {
  name: string;
  result: "passed" | "warned" | "failed" | "skipped";
  /** Why the check was skipped. */
  reason?: string;
  findings: Diagnosis[];
}

/** The stack files, and the plans of the clusters to check by stack name. */
export interface Planned {
  files: StackFiles;
  plans: Record<string, ClusterPlan>;
}

/** Reads from the API of Proxmox VE. @param path below `/api2/json` */
export type Get = <T>(path: string) => Promise<T>;

export function error(message: string, fix: string): Diagnosis {
  return { severity: "error", message, fix };
}

export function warning(message: string, fix: string): Diagnosis {
  return { severity: "warning", message, fix };
}

/** Returns the warning for a failed request to Proxmox VE. @param question `whether ...` */
export function cannotCheck(question: string, { reason }: Unknown): Diagnosis {
  return warning(`cannot check ${question}: ${reason}`, "check `systemctl status pveproxy` on the hosts");
}

export function findingOf({ hint, isCommand, allowed, ...problem }: Problem): Diagnosis {
  const fix = isCommand ? hint : [allowed && `set it to ${allowed}`, hint].filter(Boolean).join(", ");
  return error(describe(problem), fix ?? "");
}

export function resultOf(name: string, found: readonly Diagnosis[]): CheckResult {
  const findings = [...new Map(found.map((finding) => [finding.message, finding])).values()];
  const isFailed = findings.some(({ severity }) => severity === "error");
  return { name, result: isFailed ? "failed" : findings.length > 0 ? "warned" : "passed", findings };
}

export function skipped(name: string, reason: string): CheckResult {
  return { name, result: "skipped", reason, findings: [] };
}

export interface PlannedVm extends VmPlan {
  node: NodePlan;
  plan: ClusterPlan;
}

export function plannedVms({ plans }: Pick<Planned, "plans">): PlannedVm[] {
  return Object.values(plans).flatMap((plan) =>
    plan.facts.nodes.flatMap((node) => (node.vm ? { ...node.vm, node, plan } : [])),
  );
}

/** Returns the report for people: a line for each check, followed by its findings. */
export function renderResults(results: readonly CheckResult[]): string {
  const lines = results.flatMap(({ name, result, reason, findings }) => [
    `${result.padEnd(8)} ${name}${reason ? `: ${reason}` : ""}`,
    ...findings.flatMap(({ severity, message, fix, step }) => [
      `  ${severity}: ${message}`,
      `    fix: ${fix}`,
      ...(step ? [`    see: ${step}`] : []),
    ]),
  ]);
  const count = (severity: Diagnosis["severity"]) => {
    const { length } = results.flatMap(({ findings }) => findings).filter((each) => each.severity === severity);
    return counted(length, severity);
  };
  return `${lines.join("\n")}\n\n${count("error")}, ${count("warning")}\n`;
}
