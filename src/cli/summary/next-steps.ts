import { isAbsolute, relative } from "node:path";
import { cli, needsRealCluster, orrery } from "../../config/command-name.ts";
import { isRefused } from "../../program/summary/findings-text.ts";
import type { RunOutcome, StackOutcome } from "./outcome.ts";

/** @param brief stacks that are printed without their details */
export function nextSteps(outcome: RunOutcome, brief: readonly StackOutcome[]): string[] {
  if (!outcome.ok) return [];
  const only = outcome.only ? ["--only"] : [];
  if (outcome.verb === "preview") {
    // The changes of the other stacks can be a part of the refused one, such as a release in `shared`.
    const refused = outcome.stacks.filter(isRefused).map(({ stack }) => stack);
    if (refused.length > 0)
      return [`resolve each refusal, then: ${orrery(["preview", ...refused, ...only].join(" "))}`];
    const changed = outcome.stacks.filter(({ result }) => result === "planned").map(({ stack }) => stack);
    return changed.length > 0 ? [orrery(["up", ...changed, ...only].join(" "))] : [];
  }
  if (outcome.verb === "destroy") return [];
  const waysOut = outcome.stacks.flatMap(({ conditions = [] }) => conditions.map(({ next }) => next));
  if (waysOut.length > 0) return [...new Set(waysOut)];
  const clusters = outcome.stacks.flatMap((stack) => (stack.summary?.kind === "cluster" ? [stack] : []));
  const first = clusters.find((stack) => !brief.includes(stack));
  if (!first && clusters[0] && outcome.verb === "status")
    return [`to list a cluster's nodes and add-ons: ${orrery(`status ${clusters[0].stack}`)}`];
  if (first?.summary?.kind !== "cluster") return [];
  // Each problem has its own next step.
  const { problems = [], overall } = first.health ?? {};
  if (outcome.verb === "status" && (problems.length > 0 || overall === "degraded")) return [];
  const preview = orrery(["preview", first.stack, ...only].join(" "));
  const change = `change ${first.definedByProgram ? "your program" : `Pulumi.${first.stack}.yaml`}, then: ${preview}`;
  const pods = `${cli("kubectl", first.stack)} get pods -A`;
  if (outcome.lab) return [change, pods, ...(outcome.verb === "status" ? [] : [orrery("status")])];
  // The talosconfig has no default nodes, so the talosctl command must name one.
  return [
    pods,
    needsRealCluster(`${cli("talosctl", first.stack)} -n ${first.summary.nodes[0]?.addresses[0]} dashboard`),
    change,
  ];
}

export function shortPath(path: string, folder: string): string {
  const short = relative(folder, path);
  return short.startsWith("..") || isAbsolute(short) ? path : short;
}
