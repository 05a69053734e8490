import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { projectFolder } from "../../../src/setup/places.js";
import { settingsTypes, settingsTypesFile } from "../../../tools/docs/settings-types.ts";
import { stackSchemaFile } from "../../../tools/docs/stack-schema.ts";

const read = (file: string) => readFileSync(join(projectFolder, file), "utf8");

/** Generates the types for a cluster with the further key `extra`. */
function withKey(extra: object): string {
  const schema = JSON.parse(read(stackSchemaFile));
  schema.properties.config.properties["orrery:cluster"].properties.extra = extra;
  return settingsTypes(JSON.stringify(schema));
}

describe(settingsTypesFile, () => {
  // pages.test.ts compares the JSON schema with the source.
  it("is up to date; `npm run docs` writes it", () => {
    assert.ok(read(settingsTypesFile) === settingsTypes(read(stackSchemaFile)));
  });

  it("names the pages of relative links, and lets no description end its comment", () => {
    const description = "Matches `*/x`: [a.md](a.md#b), [the guide](../c.md), [Helm](https://helm.sh).";
    const comment = "/** Matches `*\\/x`: docs/reference/a.md#b, the guide (docs/c.md), [Helm](https://helm.sh). */";
    assert.ok(withKey({ type: "integer", description }).includes(`${comment}\n  extra?: number | undefined;`));
  });

  it("refuses a schema that it cannot translate", () => {
    assert.throws(() => withKey({ $ref: "#/a" }), { message: 'cannot generate a type for extra: {"$ref":"#/a"}' });
  });
});
