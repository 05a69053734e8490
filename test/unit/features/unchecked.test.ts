import assert from "node:assert/strict";
import { mock } from "node:test";
import context from "../../../src/features/backups/cli/context.ts";
import { lostVolumeWarnings } from "../../../src/features/backups/cli/recover/lost-data.ts";
import { Evacuation } from "../../../src/features/hosts/operations/evacuation.ts";
import { types } from "../../../src/model/resource-types.ts";

const fail = (): never => assert.fail("timeout");

describe("a check that a failed request prevents", () => {
  afterEach(() => mock.restoreAll());

  it("is named if a state cannot be compared with the recovery file", async () => {
    const engine = Object.defineProperty({}, "settings", { get: fail });
    const opened = { deployment: { resources: [{ urn: "serial", type: types.serial, outputs: { serial: 3 } }] } };
    const write = mock.method(process.stderr, "write", () => true);
    await context.requireSavedSerial({ engine, name: "sol", opened });
    assert.match(write.mock.calls[0]?.arguments[0], /^warning: cannot compare the state of stack sol .*: timeout\n$/);
  });

  it("is named if `recover` cannot look for lost volumes", async () => {
    const request = Object.defineProperty({}, "folder", { get: fail });
    assert.deepEqual(await lostVolumeWarnings({ request, terminal: {} }, "sol"), [
      "cannot check that its volumes have their data: timeout",
    ]);
  });

  it("is named in the plan of `maintain`", async () => {
    const lines: string[] = [];
    const cluster = { name: "sol", talos: "", nodes: [] };
    const evacuation = new Evacuation({ cluster, log: (line) => lines.push(line) }, "pve01");
    Object.assign(evacuation, {
      live: { kubectl: async () => fail() },
      steps: new Map([[{ name: "solwk01" }, { node: "solwk01" }]]),
      objections: async () => [],
    });
    assert.deepEqual((await evacuation.plan({ hosts: [], guests: [] })).problems, []);
    assert.deepEqual(lines, [
      "warning: cannot check the disruption budgets on solwk01: timeout",
      "warning: cannot check which volumes of sol become unavailable: timeout",
    ]);
  });
});
