import assert from "node:assert/strict";
import type { z } from "zod";
import type { Addon } from "../../../../src/addons/addon.ts";
import { definitionOf } from "../../../../src/config/schema-tree.ts";
import { type Case, casesOf, entriesOf, settingsOf } from "../../../../tools/charts/planned.ts";
import { plannedClusters } from "../../../../tools/charts/sample-clusters.ts";
import { variations } from "../../../../tools/charts/variations.ts";
import { fleet } from "../../../support/fleet.ts";

/** Returns the paths that settings can contain, with all choices: `policy: sync`, `tls: true`. */
function possible(schema: z.core.$ZodType, path = ""): string[] {
  const { type, shape, element, valueType, options, values } = definitionOf(schema);
  if (shape) return Object.entries(shape).flatMap(([key, inner]) => possible(inner, path ? `${path}.${key}` : key));
  if (element ?? valueType) return possible((element ?? valueType) as z.core.$ZodType, `${path}[]`);
  if (options) return options.flatMap((option) => possible(option, path));
  const choices = type === "boolean" ? [true, false] : (values ?? Object.values(enumOf(schema)));
  return choices.length > 0 ? choices.map((choice) => `${path}: ${choice}`) : [path];
}

function enumOf(schema: z.core.$ZodType): Record<string, string> {
  return (definitionOf(schema) as { entries?: Record<string, string> }).entries ?? {};
}

/** Returns the paths in settings. */
function pathsIn(value: unknown, path = ""): string[] {
  if (Array.isArray(value)) return value.flatMap((inner) => pathsIn(inner, `${path}[]`));
  if (typeof value !== "object" || value === null) return [path, `${path}: ${value}`];
  return Object.entries(value).flatMap(([key, inner]) => [
    ...pathsIn(inner, path ? `${path}.${key}` : key),
    // A map with names as keys.
    ...pathsIn(inner, `${path}[]`),
  ]);
}

describe("other settings", () => {
  let cases: Case[];

  before(() => {
    cases = casesOf(plannedClusters(fleet), entriesOf([]));
  });

  it("only exist for existing add-ons", () => {
    const names = entriesOf([]).map(({ name }) => name);
    assert.deepEqual(
      Object.keys(variations).filter((name) => !names.includes(name)),
      [],
    );
  });

  // A custom add-on is a single file, and needs no variations.
  for (const entry of entriesOf(Object.keys(variations))) {
    it(`of ${entry.name} include all settings that stack files and examples do not use`, () => {
      const covered = new Set(cases.filter((one) => one.entry === entry).flatMap((one) => pathsIn(settingsOf(one))));
      assert.deepEqual(
        [...new Set(possible((entry as Addon).settings))].filter((setting) => setting !== "" && !covered.has(setting)),
        [],
      );
    });
  }
});
