import { type GuardEntry, type GuardName, guardGroups, pushNeedsAnswer } from "../../src/model/guards.ts";
import { riskKinds } from "../../src/program/plan/guards/risk-keys.ts";
import { conditionsSections } from "./conditions-sections.ts";
import { remedies } from "./guard-remedies.ts";
import { guardSources } from "./guard-sources.ts";
import { fillSections, markdownTable } from "./markdown.ts";

const effectOnPreview = { warns: "warns", fails: "fails", ends: "aborts" };

/** Returns docs/reference/guards.md with current tables of guards and conditions. */
export function withGuardTables(page: string): string {
  const sources = guardSources();
  const tables = Object.entries(guardGroups).map(([name, group]) => [`guards-${name}`, table(group, sources)]);
  const risks = markdownTable(
    ["key", "accepts that"],
    riskKinds.map(({ key, accepts }) => [`\`${key}\``, accepts]),
  );
  return fillSections(page, { ...conditionsSections(), risks, ...Object.fromEntries(tables) });
}

function table(group: Record<string, GuardEntry>, sources: ReadonlyMap<string, string[]>): string {
  const hasPreview = Object.values(group).some(({ preview }) => preview);
  const rows = Object.entries(group).map(([name, entry]) => {
    const files = sources.get(name);
    if (!files)
      throw new Error(`no code runs the guard ${name}; see "Add a guard" in docs/development/contributing.md`);
    const effects = [entry.preview ? effectOnPreview[entry.preview] : "not checked", effectOnPush(entry)];
    const source = files.map((file) => `\`${file}\``).join(", ");
    return [`\`${name}\``, entry.refuses, remedies[name as GuardName], ...(hasPreview ? effects : []), source];
  });
  return markdownTable(["guard", "refuses", "way out", ...(hasPreview ? ["preview", "push"] : []), "source"], rows);
}

function effectOnPush(entry: GuardEntry): string {
  if (!entry.preview) return "not checked";
  if (entry.refusal === "waitsForGit") return "pushes first";
  return pushNeedsAnswer(entry) ? "must pass" : "blocked if refused";
}
