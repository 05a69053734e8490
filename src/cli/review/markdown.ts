/** Formats a preview for a pull request. The text has no times or paths, so the same plan gives the same text. */

import { upgradeLines } from "../../model/effects.ts";
import type { FailingRefusals } from "../../model/preview-variables.ts";
import { changeLines } from "../../program/summary/plan-text.ts";
import { describeChanges, type RunOutcome, reported, type StackOutcome } from "../summary/outcome.ts";
import { chartSummary, foldedFields } from "./chart-markdown.ts";
import { durationOf } from "./duration.ts";
import { codeBlock, item, sentence, table } from "./markdown-text.ts";
import { reviewOf, type StackReview } from "./stack-review.ts";

/** GitHub accepts comments of 65,536 characters. */
const longest = 60_000;

const lists: [keyof StackReview, string][] = [
  ["refusals", "❌ Refused"],
  ["deletions", "⚠️ Deleted"],
  ["overrides", "Overrides in force"],
  ["unchecked", "⚠️ Not checked"],
  ["fixes", "Fixes from a newer Orrery"],
  ["versions", "Versions"],
  ["newNodes", "New nodes"],
  ["nodeChanges", "Changed nodes"],
  ["addons", "Add-ons"],
  ["downstream", "Downstream clusters"],
  ["warnings", "Warnings"],
];

interface Reviewed {
  outcome: StackOutcome;
  review: StackReview;
}

/**
 * @param failing with `certain`, the outcome alone decides which refusals fail
 * @returns `ok` is false if a preview has failed, or shows something that `up` refuses
 */
export function previewMarkdown({ stacks, ok }: RunOutcome, failing?: FailingRefusals): { text: string; ok: boolean } {
  const all = stacks.map((outcome) => ({ outcome, review: reviewOf(outcome) }));
  const refused = all.filter(({ review }) => review.refusals.length > 0);
  const shown = all.filter(({ outcome }) => outcome.result !== "unchanged" || overrideCount(outcome));
  const unchanged = all.filter((each) => !shown.includes(each));
  const title = refused.length > 0 ? `❌ ${namesOf(refused)} cannot be deployed` : titleOf(shown);
  const head = [
    `## Orrery: ${title}`,
    ...(shown.length > 0 ? [table(["stack", "resources", "reboots", "duration"], shown.map(rowOf))] : []),
    ...(shown.length > 0 && unchanged.length > 0 ? [`No changes: ${namesOf(unchanged, 30)}.`] : []),
  ];
  const detailed = all.filter(
    ({ outcome, review }) =>
      /planned|failed/.test(outcome.result) ||
      review.unchecked.length + review.warnings.length + review.overrides.length > 0,
  );
  const sections = [...refused, ...detailed.filter((each) => !refused.includes(each))];
  return { text: fitted(head, sections), ok: ok && (failing === "certain" || refused.length === 0) };
}

function titleOf(stacks: Reviewed[]): string {
  const changed = stacks.filter(({ outcome }) => outcome.result !== "unchanged");
  const weakened = stacks.filter(({ outcome }) => overrideCount(outcome));
  const parts = [
    changed.length > 0 && `${namesOf(changed)} will change`,
    weakened.length > 0 && `⚠️ check the overrides of ${namesOf(weakened)}`,
  ];
  return parts.filter(Boolean).join("; ") || "no changes";
}

/** Counts the overrides that are new, or can be because the state has no record; undefined if there are none. */
function overrideCount({ overrides = [] }: StackOutcome): string | undefined {
  const added = overrides.filter(({ isNew }) => isNew !== false);
  if (added.length === 0) return undefined;
  return `${added.length} ${added[0]?.isNew ? "new " : ""}${added.length === 1 ? "override" : "overrides"}`;
}

/** If the text is too long for a comment, shortens the charts, then omits the folded parts, and then whole stacks. */
function fitted(head: string[], stacks: Reviewed[]): string {
  const join = (parts: string[]) => `${parts.join("\n\n")}\n`;
  for (const mostLines of [1000, 300, 100, 30]) {
    const sections = stacks.flatMap((each) => [
      sectionOf(each, mostLines),
      ...foldedFields(each.outcome.charts ?? [], mostLines),
      ...resourcesOf(each.outcome),
    ]);
    const text = join([...head, ...sections]);
    if (text.length <= longest) return text;
  }
  const parts = [...head, ...stacks.map((each) => sectionOf(each, 10))];
  while (join(parts).length > longest && parts.length > 1) parts.pop();
  return join([...parts, "This text is shortened. `orrery preview` shows all changes."]);
}

function namesOf(stacks: Reviewed[], most = 4): string {
  return stacks.length > most
    ? `${stacks.length} stacks`
    : stacks.map(({ outcome }) => sentence(outcome.stack)).join(", ");
}

function rowOf({ outcome, review }: Reviewed): string[] {
  const name = sentence(outcome.stack);
  if (outcome.result === "skipped") return [name, sentence(`skipped, ${outcome.skipped}`), "", ""];
  if (review.refusals.length > 0) return [name, "❌ refused", "", ""];
  if (outcome.result === "unchanged") return [name, `⚠️ only ${overrideCount(outcome)}`, "none", ""];
  const mark = review.deletions.length > 0 ? "⚠️ " : "";
  return [name, mark + describeChanges(outcome), rebootCount(review), durationOf(outcome, review)];
}

/** Returns a text such as `1, and 1 unknown`. */
function rebootCount({ reboots, unknown, replaced }: StackReview): string {
  const others = Object.entries({ replaced, unknown }).map(([what, { length }]) => length > 0 && `${length} ${what}`);
  return [reboots.length, ...others].filter(Boolean).join(", and ") || "none";
}

function sectionOf({ outcome, review }: Reviewed, linesPerChart: number): string {
  const { after, before } = outcome.comparison ?? {};
  const isNew = after?.release && !before?.release;
  const parts = [`### ${sentence(outcome.stack)}${isNew ? " (new cluster)" : ""}`];
  for (const [key, title] of lists) {
    if (review[key].length > 0) parts.push(`**${title}**`, review[key].map(item).join("\n"));
    if (key === "addons") parts.push(...chartSummary(outcome.charts ?? [], linesPerChart));
    if (key === "versions" && review.reboots.length > 0)
      parts.push("**Nodes that reboot**", item(counted(review.reboots)));
    if (key === "versions" && review.unknown.length > 0)
      parts.push("**Nodes that may reboot**", item(review.unknown.join(", ")));
  }
  if (outcome.restores) parts.push("**Objects that `up --refresh` restores**", outcome.restores.map(item).join("\n"));
  const upgrade = outcome[reported]?.upgrade;
  if (upgrade) parts.push("**Steps of the upgrade**", codeBlock(upgradeLines(upgrade).join("\n")));
  return parts.join("\n\n");
}

function counted(names: string[]): string {
  const times = (name: string) => names.filter((each) => each === name).length;
  return [...new Set(names)].map((name) => (times(name) > 1 ? `${name} (${times(name)} times)` : name)).join(", ");
}

function resourcesOf(outcome: StackOutcome): string[] {
  const { length } = outcome.changes;
  if (outcome.result !== "planned" || length === 0) return [];
  const lines = codeBlock(changeLines(outcome).join("\n").replace(/^ {2}/gm, ""), "diff");
  return [`<details><summary>${length} ${length === 1 ? "resource" : "resources"}</summary>\n\n${lines}\n\n</details>`];
}
