import { patchTimings, settingTimings, type TimedSetting, type Timing, timings } from "../../src/config/timings.ts";

/** Returns the section of `docs/reference/configuration.md` that says when a change takes effect. */
export function timingsSection(): string {
  return `## When a change takes effect

After \`up\`, a node equals a new one from the same stack file. Otherwise, Orrery has refused the edit, or [lists the remaining step](../inspect.md#settings-that-are-not-in-effect).
This table has the keys of \`nodes\`, pools, \`overrides\`, \`metal\` and \`machine\`. In downstream clusters, Cluster API [replaces the machines](../downstream-clusters.md#change-a-cluster) instead. Add-ons have [their own tables](add-ons.md#when-a-change-takes-effect).

${table("keys", settingTimings)}

Patches depend on their content. A document of Talos 1.14 behaves like the key that it replaces.

${table("patches", patchTimings)}`;
}

function table(subject: string, entries: typeof settingTimings): string {
  const rows = Object.entries(timings).flatMap(([timing, text]) => {
    const settings = entries[timing as Timing];
    return settings ? `| ${text} | ${listed(settings)} |` : [];
  });
  return [`| takes effect | ${subject} |`, "| --- | --- |", ...rows].join("\n");
}

/** Settings with the same case share its text. */
function listed(settings: readonly TimedSetting[]): string {
  const byCase = Map.groupBy(settings, (setting) => (typeof setting === "string" ? "" : setting[1]));
  const groups = [...byCase].sort(([a], [b]) => Number(a !== "") - Number(b !== ""));
  return groups
    .map(([when, group]) => group.map((each) => `\`${[each].flat()[0]}\``).join(", ") + (when && ` (${when})`))
    .join("; ");
}
