import type { Addon } from "../../src/addons/addon.ts";

interface TestLevel {
  label: string;
  meaning: string;
  isExperimental?: true;
}

/** Texts for the field `tested` of add-ons. */
const testLevels: Record<NonNullable<Addon["tested"]>, TestLevel> = {
  pods: { label: "as pods", meaning: "its chart has run on Talos nodes" },
  process: {
    label: "as a process",
    meaning:
      "its main program has run with Orrery's configuration, but not in a pod. For an add-on without pods, this is the program that reads its objects",
  },
  objects: {
    label: "experimental",
    meaning: "only its objects were checked; it has never run with Orrery's configuration",
    isExperimental: true,
  },
};

/** @throws Error if the entry does not set `tested` */
export function testLevelOf({ name, tested }: Pick<Addon, "name" | "tested">): TestLevel {
  if (tested) return testLevels[tested];
  throw new Error(`the add-on ${name} must set tested to one of ${Object.keys(testLevels).join(", ")}`);
}

/** Returns docs/reference/tested.md with a current table of the add-ons at each level. */
export function withTestLevels(page: string, addons: readonly Addon[]): string {
  const header = "| tested | meaning | add-ons |\n| --- | --- | --- |\n";
  const [before, after] = page.split(header);
  if (after === undefined) throw new Error(`docs/reference/tested.md must have a table that begins with:\n${header}`);
  const rows = Object.values(testLevels).map((level) => {
    const names = addons.filter((addon) => testLevelOf(addon) === level).map(({ name }) => `\`${name}\``);
    return `| ${level.label} | ${level.meaning} | ${names.join(", ")} |\n`;
  });
  return before + header + rows.join("") + after.replace(/^(\|.*\n)*/, "");
}
