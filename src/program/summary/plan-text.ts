/** Formats the changes of a stack, for `orrery` and for plain Pulumi. */
import { chartLines, hasChartText, releaseKey } from "../../model/chart-text.ts";
import { describeChange } from "../../model/effects.ts";
import { types } from "../../model/resource-types.ts";
import { fullTypeOf, nameOf, typeOf } from "../../model/urn.ts";
import { wrapLongLists } from "../../model/wrap-list.ts";
import { isVerbose } from "../../operations/clients/progress.ts";
import { changedReleases, newChartVersions } from "./comparison.ts";
import { isInRefusal, warningLines } from "./findings-text.ts";
import { labelOfAll } from "./labels.ts";
import { renderMoves } from "./moves.ts";
import { type Change, type Plan, reported } from "./plan.ts";

export function refusedHeadline({ stack }: Plan, counts?: string): string {
  return `${stack}: the change is refused${counts ? ` (${counts})` : ""}`;
}

/**
 * Returns the lines between the headline and the findings.
 * @param isPlanned whether the changes are a complete plan, which is then listed
 * @param verboseOption how the user can request the fields of charts
 * @param all stacks of the run, whose common warnings appear once
 */
export function planLines(stack: Plan, isPlanned: boolean, verboseOption?: string, all: Plan[] = [stack]): string[] {
  return [
    ...renderMoves(stack.moves, isPlanned),
    ...warningLines(stack, all),
    ...(isPlanned ? releaseLines(stack).map(wrapLongLists) : []),
    ...(stack.fixes ?? []).map((text) => `  fix: ${text}`),
    ...upgradeSteps(stack).map(wrapLongLists),
    ...chartVersionLines(stack),
    ...(isPlanned ? changeLines({ ...stack, changes: withoutRefusals(stack) }) : []),
    ...chartLines(stack.charts ?? [], isVerbose(), verboseOption).map((line) => line.replaceAll(/^/gm, "  ")),
  ];
}

/** Returns the new versions of `shared`. The list of changes leaves out components, such as those of the releases. */
function releaseLines({ comparison }: Plan): string[] {
  if (!comparison || Object.keys(comparison.before.releases).length === 0) return [];
  return changedReleases(comparison).flatMap(({ name, text }) => {
    const clusters = comparison.followers?.[name]?.join(", ");
    if (!comparison.after.releases[name]) return `  ${text}`;
    return [
      `  ${text}`,
      clusters ? `    clusters that follow with their next up: ${clusters}` : "    no stack file selects it",
    ];
  });
}

/** Returns the new versions of the charts for which the plan has no description of changed objects. */
function chartVersionLines({ comparison, charts = [] }: Plan): string[] {
  const described = charts.filter(hasChartText).map(releaseKey);
  const versions = comparison ? newChartVersions(comparison) : [];
  return versions.flatMap(({ key, text }) => (described.includes(key) ? [] : `  chart ${text}`));
}

function upgradeSteps(stack: Plan): string[] {
  const refused = stack[reported]?.upgrade?.blockers.filter((problem) => isInRefusal(problem, stack)) ?? [];
  const lines = stack.upgrade?.split("\n") ?? [];
  return lines.filter((line) => !refused.some((problem) => line.endsWith(problem))).map((line) => `  ${line}`);
}

/** Returns the changes without the reasons for their refusal, because the findings below show those. */
function withoutRefusals(stack: Plan): Plan["changes"] {
  return stack.changes.map((change) => {
    const { what, impact, detail = "" } = stack[reported]?.changes.get(change.urn) ?? {};
    return impact === "refusal" && isInRefusal(detail, stack) ? { ...change, effect: `${what}, refused` } : change;
  });
}

/** Leaves out the images of a node that follow from the versions, which the steps of the upgrade already show. */
function withoutImages(change: Change, stack: Plan): Change {
  const planned = stack[reported]?.changes.get(change.urn);
  if (!planned?.patched || !stack.upgrade || isVerbose()) return change;
  const what = ["new versions", planned.patched.what].filter(Boolean).join(", ");
  return { ...change, effect: describeChange({ ...planned, what }), values: planned.patched.values };
}

const marks = { create: "+", update: "~", replace: "±", delete: "-" };

const nodeTypes: readonly string[] = [types.configurationApply, types.vm];

/**
 * Formats each change, with its known values below it. Equal updates of nodes appear once.
 * Sorted, because the engine's order varies.
 */
export function changeLines(stack: Plan): string[] {
  const order = Object.keys(marks);
  const sorted = stack.changes.toSorted(
    (a, b) =>
      order.indexOf(a.operation) - order.indexOf(b.operation) ||
      typeOf(a.urn).localeCompare(typeOf(b.urn)) ||
      nameOf(a.urn).localeCompare(nameOf(b.urn), "en", { numeric: true }),
  );
  const shown = sorted.map((change) => withoutImages(change, stack));
  const described = shown.map(({ urn, operation, properties, effect, values = [] }) => {
    const summary = effect ?? properties.join(", ");
    const what = [summary && `: ${summary}`, ...values].join("\n").replaceAll("\n", "\n      ");
    return { urn, operation, what };
  });
  const groups = Map.groupBy(described, ({ urn, operation, what }, index) =>
    operation === "update" && nodeTypes.includes(fullTypeOf(urn)) ? fullTypeOf(urn) + what : index,
  );
  return [...groups.values()].map((group) => {
    const { operation, what } = group[0] as (typeof group)[number];
    const label = labelOfAll(group.map(({ urn }) => urn));
    return wrapLongLists(`  ${marks[operation]} ${operation.padEnd(7)} ${label}`) + what;
  });
}

/** Summarizes changes: `3 created, 1 updated`. */
export function countChanges(changes: Change[], future = false): string {
  const words = future
    ? { create: "to create", update: "to update", replace: "to replace", delete: "to delete" }
    : { create: "created", update: "updated", replace: "replaced", delete: "deleted" };
  const parts = Object.entries(words).map(([operation, word]) => {
    const count = changes.filter((change) => change.operation === operation).length;
    return count > 0 ? `${count} ${word}` : "";
  });
  return parts.filter((part) => part !== "").join(", ") || "no changes";
}
