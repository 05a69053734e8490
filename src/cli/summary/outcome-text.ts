import Table from "cli-table3";
import { printable } from "../../config/printable.ts";
import { describeCheckout } from "../../model/checkout.ts";
import { truncateList } from "../../model/truncate-list.ts";
import { wrapList } from "../../model/wrap-list.ts";
import type { Condition } from "../../operations/conditions/conditions.ts";
import { findingLines, isRefused } from "../../program/summary/findings-text.ts";
import { labelOf } from "../../program/summary/labels.ts";
import { countChanges, planLines, refusedHeadline } from "../../program/summary/plan-text.ts";
import { describeBackend } from "../backend/missing-stack.ts";
import { duration } from "../progress/format.ts";
import { isBrief } from "./brief.ts";
import { etcdText } from "./etcd-text.ts";
import { renderFailure, untouched } from "./failure.ts";
import { type Description, descriptionOf } from "./feature-text.ts";
import { nextSteps, shortPath } from "./next-steps.ts";
import { nodeTable } from "./node-table.ts";
import { describeChanges, type RunOutcome, type StackOutcome } from "./outcome.ts";
import { addonDetails, platformLines } from "./platform-text.ts";
import type { ClusterSummary, SharedSummary } from "./stack-summary.ts";

/** @param isOverview whether the command names no stack */
export function renderOutcome(outcome: RunOutcome, folder: string, isOverview = false): string {
  const brief = outcome.stacks.filter((stack) => isBrief(outcome, stack, isOverview));
  const parts = outcome.stacks.map((stack) => renderStack(outcome, stack, folder, brief.includes(stack)));
  if (outcome.backend) parts.push(describeBackend(outcome.backend));
  if (outcome.state) parts.push(`state: ${shortPath(outcome.state, folder)}`);
  const { location, problem, exposures = [] } = outcome.recoveryFile ?? {};
  if (problem) parts.push(`warning: ${problem.message}; ${problem.fix}`);
  else if (location) parts.push(`recovery file: ${location}`);
  parts.push(...exposures.map(({ message, fix }) => `warning: ${message}; ${fix}`));
  const next = nextSteps(outcome, brief);
  if (next.length > 0) parts.push(["next steps:", ...next.map((line) => `  ${line}`)].join("\n"));
  return printable(`${parts.filter((part) => part !== "").join("\n\n")}\n`);
}

function renderStack(outcome: RunOutcome, stack: StackOutcome, folder: string, isShort: boolean): string {
  const lines = [headline(outcome, stack)];
  // Conditions are left out, because each one is printed as a warning with its next step.
  const problems = stack.health?.problems.filter((problem) => !stack.conditions?.some(({ text }) => text === problem));
  for (const problem of problems ?? []) lines.push(`  problem: ${problem}`);
  if (stack.summary?.kind === "cluster") lines.push(...platformLines(stack.summary, stack.health?.state));
  for (const urn of stack.adopted) lines.push(`  adopted existing resource: ${labelOf(urn)}`);
  for (const urn of stack.cleared) lines.push(`  repeated after an interruption: ${labelOf(urn)}`);
  if (stack.leftToGit.length > 0) lines.push(renderLeftToGit(outcome, stack.leftToGit));
  for (const { commit, files } of stack.git?.pushed ?? [])
    lines.push(`  pushed ${commit.slice(0, 7)} to ${stack.git?.repository}:`, ...files.map((file) => `    ${file}`));
  if (stack.git?.outdated.length && (hasPlan(stack) || (outcome.verb === "up" && stack.failure))) {
    const heading = `  ${hasPlan(stack) ? "to push" : "not pushed"} to ${stack.git.repository}:`;
    lines.push(heading, ...stack.git.outdated.map((file) => `    ${file}`));
  }
  for (const text of stack.restores ?? [])
    lines.push(`  ${outcome.verb === "up" ? "restored" : "to restore"}: ${text}`);
  lines.push(...planLines(stack, hasPlan(stack), outcome.verb === "preview" ? "--verbose" : undefined, outcome.stacks));
  if (!isShort) lines.push(...detailLines(outcome, stack, folder));
  else if (outcome.verb === "status" && stack.summary) lines.push(renderOverview(stack.summary));
  lines.push(...findingLines(stack));
  if (stack.failure) lines.push(renderFailure(stack.failure));
  return lines.join("\n");
}

function detailLines(outcome: RunOutcome, stack: StackOutcome, folder: string): string[] {
  const { summary, conditions = [], deployedFrom } = stack;
  return [
    ...(summary?.kind === "cluster" ? [renderCluster(summary, conditions, folder), ...labNote(outcome)] : []),
    ...(summary?.kind === "shared" ? [renderShared(summary)] : []),
    ...(deployedFrom ? [`  deployed with ${describeCheckout(deployedFrom)}`] : []),
  ];
}

function renderOverview(summary: ClusterSummary | SharedSummary): string {
  const facts: [string, string][] =
    summary.kind === "shared"
      ? [["releases", releasesText(summary)]]
      : [
          ["release", releaseText(summary.release.name, summary.release)],
          ["downstream", summary.downstream.map(({ name, state }) => `${name}: ${state}`).join("\n")],
          ["backup", descriptionOf(summary).snapshot],
          ["data", summary.data?.problem ?? ""],
        ];
  return indent(factLines(facts).join("\n"));
}

function releaseText(name: string, { talos, kubernetes }: { talos: string; kubernetes: string }): string {
  return `${name} (Talos ${talos}, Kubernetes ${kubernetes})`;
}

function releasesText({ releases }: SharedSummary): string {
  return inOrder(releases)
    .map(([name, release]) => releaseText(name, release))
    .join(", ");
}

/**
 * Returns whether there are planned changes to print. A preview that only failed because a guard refused has them too.
 */
function hasPlan({ result, comparison, changes }: StackOutcome): boolean {
  return result === "planned" || (result === "failed" && comparison !== undefined && changes.length > 0);
}

function headline(outcome: RunOutcome, stack: StackOutcome): string {
  const seconds = duration(stack.seconds);
  const { failure, result } = stack;
  if (isRefused(stack) && (!failure || hasPlan(stack))) {
    return refusedHeadline(stack, hasPlan(stack) ? describeChanges({ ...stack, result: "planned" }) : undefined);
  }
  if (isRefused(stack) && failure?.state === untouched) return `${refusedHeadline(stack)}; ${untouched}`;
  switch (result) {
    case "changed":
      return `${stack.stack}: ${describeChanges(stack)}, ${stack.unchangedResources} unchanged, in ${seconds}`;
    case "planned":
      return `${stack.stack}: ${describeChanges(stack)}, ${stack.unchangedResources} unchanged`;
    case "unchanged":
      if (stack.upToDate)
        return `${stack.stack}: no changes since the last up; --refresh also checks the running resources`;
      return `${stack.stack}: no changes, ${stack.unchangedResources} unchanged, in ${seconds}`;
    case "destroyed":
      return `${stack.stack}: ${countChanges(stack.changes)}, in ${seconds}`;
    case "absent":
      return `${stack.stack}: ${outcome.verb === "destroy" ? "nothing to destroy" : "not deployed"}`;
    case "skipped":
      return `${stack.stack}: skipped, ${stack.skipped}`;
    case "failed": {
      const { during = "", interrupted = false } = failure ?? {};
      const changes = stack.changes.length > 0 ? `, ${countChanges(stack.changes)}` : "";
      return `${stack.stack}: ${during} ${interrupted ? "was interrupted" : "failed"} after ${seconds}${changes}`;
    }
    default:
      return `${stack.stack}: ${stack.health?.text ?? ""}`.trimEnd();
  }
}

/** Formats the resources that only Git manages now as one line, because there can be many. */
function renderLeftToGit({ verb }: RunOutcome, urns: string[]): string {
  const names = truncateList(urns.map(labelOf), 3);
  const what = verb === "preview" ? "will be managed by Git only, not deleted" : "now managed by Git only, not deleted";
  return `  ${what}: ${names.join(", ")}`;
}

function renderCluster(cluster: ClusterSummary, conditions: Condition[], folder: string): string {
  const { release } = cluster;
  const { snapshot, data, clusters } = descriptionOf(cluster);
  const facts: [string, string][] = [
    ["endpoint", cluster.endpoint],
    ["release", releaseText(release.name, release)],
    ["purpose", cluster.purpose],
    ["owner", [cluster.owner, ...cluster.contacts].filter((text) => text !== "").join(", ")],
    [
      "add-ons",
      cluster.addons.map((addon) => `${addon.name} ${addonDetails(addon, cluster.platform)}`.trim()).join(", "),
    ],
    ["downstream", clusters.join("\n")],
    ["etcd", etcdText(cluster.etcd)],
    ["backup", snapshot],
    ["data", cluster.data?.problem ?? ""],
    ["kubeconfig", shortPath(cluster.kubeconfig, folder)],
    ["talosconfig", shortPath(cluster.talosconfig, folder)],
  ];
  return indent([nodeTable(cluster, conditions), ...dataLines(data), ...factLines(facts)].join("\n"));
}

/** The lab's clusters only exist while `exec` runs their simulated tools. */
function labNote({ lab }: RunOutcome): string[] {
  return lab ? ["  in the lab, both files only work through `exec`"] : [];
}

function dataLines(data: Description["data"]): string[] {
  const table = new Table({ head: ["data", "kind", "last backup"], style: { head: [], border: [], compact: true } });
  for (const { name, kind, text } of data) table.push([name, kind, text]);
  return data.length > 0 ? [table.toString()] : [];
}

function renderShared(shared: SharedSummary): string {
  const files = inOrder(shared.images).flatMap(([name, { fileIds }]) => {
    const hosts = Object.keys(fileIds);
    return hosts.length > 0 ? [`${name} on ${hosts.join(", ")}`] : [];
  });
  const facts: [string, string][] = [
    ["releases", releasesText(shared)],
    ["images", files.join("; ")],
    ["SDN zone", shared.sdn?.zone ?? ""],
  ];
  return indent(factLines(facts).join("\n"));
}

/** Sorts the keys, because the engine changes their order. */
function inOrder<T>(values: Record<string, T>): [string, T][] {
  return Object.entries(values).sort(([a], [b]) => a.localeCompare(b));
}

function factLines(facts: [string, string][]): string[] {
  return facts.filter(([, text]) => text !== "").map(([name, text]) => `${name.padEnd(12)}${wrapLists(text)}`);
}

/** Width for lists in a terminal with 80 columns, without indentation and name. */
const listWidth = 66;

/** Wraps long lists after commas. Every line of the text is a separate list. */
function wrapLists(text: string): string {
  const lines = text.split("\n").flatMap((list) => wrapList(list, listWidth));
  return lines.join(`\n${" ".repeat(12)}`);
}

function indent(text: string): string {
  return text.replaceAll(/^/gm, "  ");
}
