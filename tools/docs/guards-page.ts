import { type GuardEntry, type GuardName, guardGroups } from "../../model/guards.ts";
import { conditionsSections } from "./conditions-sections.ts";
import { remedies } from "./guard-remedies.ts";
import { fillSections, markdownTable } from "./markdown.ts";

const effectOnPreview = { warns: "warns", fails: "fails", ends: "aborts" };

/** Returns docs/guards.md with current tables of guards and conditions. */
export function withGuardTables(page: string): string {
  const tables = Object.entries(guardGroups).map(([name, group]) => [`guards-${name}`, table(group)]);
  return fillSections(page, { ...conditionsSections(), ...Object.fromEntries(tables) });
}

function table(group: Record<string, GuardEntry>): string {
  const head = [
    "guard",
    "refuses",
    "way out",
    ...(Object.values(group).some(({ preview }) => preview) ? ["preview", "push"] : []),
  ];
  const rows = Object.entries(group).map(([name, entry]) => [
    `\`${name}\``,
    entry.refuses,
    remedies[name as GuardName],
    entry.preview ? effectOnPreview[entry.preview] : "not checked",
    effectOnPush(entry),
  ]);
  return markdownTable(
    head,
    rows.map((row) => row.slice(0, head.length)),
  );
}

function effectOnPush({ preview, refusal, unknown }: GuardEntry): string {
  if (!preview) return "not checked";
  if (refusal === "waitsForGit") return "pushes first";
  return unknown === "askedAgain" ? "blocked if refused" : "must pass";
}
