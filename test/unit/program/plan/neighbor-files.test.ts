import assert from "node:assert/strict";
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { planCluster, readSite } from "../../../../src/program/plan/plan.ts";
import { exampleFolder } from "../../../../src/setup/places.js";

describe("the program of a cluster that is defined in code, next to an invalid stack file", () => {
  let folder: string;
  let copies: string;
  const args = { id: 102, release: "stable", network: { mode: "vlan" } };
  const fileWith = (settings: object) => JSON.stringify({ config: { "orrery:cluster": { ...args, ...settings } } });
  const neighbor = (text: string, place = folder) => writeFileSync(join(place, "Pulumi.y.yaml"), text);
  const rescue = (settings: object = {}) => readSite("luna", folder, undefined, { ...args, ...settings }, copies);

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-neighbor-"));
    copies = join(folder, "work");
    mkdirSync(copies);
    copyFileSync(join(exampleFolder, "Pulumi.shared.yaml"), join(folder, "Pulumi.shared.yaml"));
    writeFileSync(join(folder, "Pulumi.luna.yaml"), "config: {}\n");
    neighbor(fileWith({ id: 51, addon: {} }));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  it("only ignores the mistake in a rescue", () => {
    assert.equal(planCluster("luna", rescue()).facts.name, "luna");
    assert.throws(() => readSite("luna", folder, undefined, args), /addon: unknown key/);
  });

  it("can wait for a neighbor whose file cannot be parsed", () => {
    neighbor("config: [");
    assert.deepEqual(Object.keys(rescue({ after: "y" }).clusters), ["luna"]);
  });

  it("still finds a conflict with the valid part of the file, or else with its copy", () => {
    neighbor(fileWith({ addon: {} }));
    assert.throws(() => planCluster("luna", rescue()), /is also the ID of stack/);
    neighbor("config: [");
    neighbor(fileWith({}), copies);
    assert.throws(() => planCluster("luna", rescue()), /is also the ID of stack/);
  });

  it("reports a mistake in its own arguments, even if the value is the name of the neighbor", () => {
    assert.throws(() => rescue({ id: 999 }), /found 999/);
    assert.throws(() => rescue({ protect: "y" }), /protect/);
  });
});
