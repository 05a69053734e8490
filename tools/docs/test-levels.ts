import type { Addon } from "../../catalogue/addon.ts";

interface TestLevel {
  label: string;
  meaning: string;
  isExperimental?: true;
}

/** Texts for the field `tested` of add-ons. */
export const testLevels: Record<NonNullable<Addon["tested"]>, TestLevel> = {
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
