import assert from "node:assert/strict";
import { z } from "zod";
import { timingsByAddon } from "../../../src/addons/timings.ts";
import { catalogue } from "../../../src/catalogue/index.ts";

/** Returns the paths of the innermost keys: `blockPools[].name`. */
function keysOf(schema, path = ""): string[] {
  const options = schema.anyOf ?? schema.oneOf;
  if (options) return options.flatMap((each) => keysOf(each, path));
  if (schema.items?.properties) return keysOf(schema.items, `${path}[]`);
  if (!schema.properties) return [path];
  return Object.entries(schema.properties).flatMap(([key, inner]) => keysOf(inner, path ? `${path}.${key}` : key));
}

const covers = (listed: string, key: string) =>
  key === listed || [".", "["].some((next) => key.startsWith(listed + next));
const settingsOf = ({ settings }) => keysOf(z.toJSONSchema(settings, { io: "input", unrepresentable: "any" }));

describe("the table of when a change of an add-on takes effect", () => {
  const listedFor = (name: string) => (timingsByAddon[name] ?? []).flatMap(({ settings = [] }) => settings);

  it("has each setting of the storage add-ons", () => {
    const others = ["minio", "seaweedfs", "snapshot-controller"];
    const storages = catalogue().filter(({ name, volumeDrivers }) => volumeDrivers || others.includes(name));
    const missing = storages.flatMap((addon) =>
      settingsOf(addon).flatMap((key) =>
        listedFor(addon.name).some((each) => covers(each, key)) ? [] : `${addon.name} ${key}`,
      ),
    );
    assert.deepEqual(missing, []);
  });

  for (const [name, rows] of Object.entries(timingsByAddon)) {
    it(`agrees with the add-on ${name}`, () => {
      const addon = catalogue().find((each) => each.name === name) ?? assert.fail();
      assert.deepEqual(
        listedFor(name).filter((listed) => !settingsOf(addon).some((key) => covers(listed, key))),
        [],
      );
      if (rows.some(({ change }) => change === "listed" || change === "later")) assert.ok(addon.remaining?.length);
      for (const key of Object.keys(addon.fixedSettings ?? {}).filter((each) => listedFor(name).includes(each)))
        assert.equal(rows.find(({ settings }) => settings?.includes(key))?.change, "refused");
    });
  }

  it("has a check for the volumes of each add-on with a reclaim policy", () => {
    const lacking = catalogue().filter(
      (addon) => settingsOf(addon).some((key) => key.endsWith("reclaimPolicy")) && !addon.remaining,
    );
    assert.deepEqual(lacking, []);
  });
});
