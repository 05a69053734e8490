import assert from "node:assert/strict";
import { mock } from "node:test";
import context from "../../../src/features/backups/cli/context.ts";
import { lostVolumeWarnings } from "../../../src/features/backups/cli/recover/lost-data.ts";
import { RecoveryStore } from "../../../src/features/backups/cli/recovery-file/store.ts";
import { markRestored } from "../../../src/features/backups/cli/restore-mark.ts";
import { Evacuation } from "../../../src/features/hosts/operations/evacuation.ts";
import { types } from "../../../src/model/resource-types.ts";
import { sha256 } from "../../../src/util/checksums.ts";

const fail = (): never => assert.fail("timeout");

describe("a check that a failed request prevents", () => {
  afterEach(() => mock.restoreAll());

  it("is named once if a state cannot be compared with the recovery file", async () => {
    const engine = Object.defineProperty({}, "settings", { get: fail });
    const opened = { deployment: { resources: [{ urn: "serial", type: types.serial, outputs: { serial: 3 } }] } };
    const write = mock.method(process.stderr, "write", () => true);
    for (const name of ["sol", "sol", "luna"]) await context.requireSavedSerial({ engine, name, opened });
    assert.equal(write.mock.callCount(), 2);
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

describe("a failed step that does not fail its command", () => {
  afterEach(() => mock.restoreAll());

  it("is named if a restore cannot be recorded", async () => {
    const lines: string[] = [];
    await markRestored({ state: { read: async () => ({}) }, setTag: fail }, (line) => lines.push(line));
    assert.match(lines.join(), /^warning: cannot record the restore, .*: timeout$/);
  });

  it("is named once if expired recovery files cannot be deleted", async () => {
    const files = ["a", "b", "c"].map((name) => ({ name, timeMs: 0, series: sha256("key").slice(0, 8) }));
    const store = new RecoveryStore({ delete: fail }, "site");
    const write = mock.method(process.stderr, "write", () => true);
    await store.expire(files, { stacks: {}, publicKey: "key" }, { keepDays: 2, keepAtLeast: 1 });
    assert.deepEqual(
      write.mock.calls.map((call) => call.arguments[0]),
      ["warning: cannot delete expired recovery files: timeout\n"],
    );
  });

  it("is named if `maintain` cannot uncordon a node after an abort", async () => {
    const lines: string[] = [];
    const options = { cluster: { name: "sol", talos: "", nodes: [] }, vms: { markMaintenance: async () => {} } };
    const evacuation = new Evacuation({ ...options, log: (line) => lines.push(line) }, "pve01");
    Object.assign(evacuation, {
      live: { kubernetes: { nodes: fail } },
      steps: new Map([[{ name: "solwk01" }, { node: "solwk01" }]]),
      loss: async () => undefined,
      admit: async () => {},
      vmOf: async () => ({}),
      drain: async () => assert.fail("blocked"),
    });
    await assert.rejects(evacuation.shutDown({ signal: new AbortController().signal }), /blocked/);
    assert.match(lines.join(), /^warning: solwk01 can still be cordoned: timeout; run `.* resume pve01`$/);
  });
});
