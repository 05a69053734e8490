import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { prepareOperation } from "../../../src/cli/access/pulumi-run.ts";
import { listStacks, timeLimit } from "../../../src/cli/cluster-state/many-stacks.ts";
import type { Selection } from "../../../src/cli/cluster-state/stack-selection.ts";
import { ConditionReader } from "../../../src/cli/conditions/condition-reader.ts";
import type { Engine, EngineStack } from "../../../src/cli/engine/engine.ts";
import { foldersOf } from "../../../src/cli/project/folders.ts";
import { addStoredClusters } from "../../../src/cli/run/stored-selection.ts";
import { types } from "../../../src/model/resource-types.ts";
import { VmControl } from "../../../src/proxmox/vms/vm-control.ts";

const fail = (): Promise<never> => Promise.reject(new Error("timeout"));

describe("a command after a failed request", () => {
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-failed-requests-"));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  it("starts no refresh of an unknown stack", async () => {
    const engine = { folders: foldersOf(folder, false), connect: async () => ({ PATH: folder }) } as unknown as Engine;
    const prepareWith = (error: string): Promise<unknown> => {
      writeFileSync(join(folder, "pulumi"), `#!/bin/sh\necho 'error: ${error}' >&2\nexit 255\n`, { mode: 0o755 });
      return prepareOperation(engine, { verb: "refresh", refreshes: true }, folder);
    };
    await assert.rejects(prepareWith("timeout"), /cannot check the refresh, .*; pass --stack: .*timeout$/);
    await assert.rejects(prepareWith("no stack selected; please use `pulumi stack select`"), {
      message: "cannot check the refresh, because no stack is selected; pass --stack",
    });
    assert.deepEqual(await prepareWith("no Pulumi.yaml project file found"), { args: [] });
  });

  it("warns that the stacks with saved credentials may not be all", async () => {
    mkdirSync(join(folder, "luna"));
    writeFileSync(join(folder, "luna", "talosconfig"), "");
    const engine = { folders: { root: folder }, stackNames: fail } as unknown as Engine;
    const lines: string[] = [];
    assert.deepEqual(await listStacks(engine, timeLimit(undefined), (line) => lines.push(line)), ["luna"]);
    assert.deepEqual(lines, [
      "warning: cannot list the stacks, so a cluster without a stack file can be missed: timeout",
    ]);
  });

  it("does not assume that all hosts are available", async () => {
    const readerWith = (inventory: () => Promise<object>): ConditionReader =>
      new ConditionReader({} as Engine, Object.assign(Object.create(VmControl.prototype), { inventory }));
    const stack = { name: "luna" } as EngineStack;
    assert.equal(await readerWith(fail).hasUnavailableHost(stack), true);
    assert.equal(await readerWith(async () => ({ hosts: [], guests: [] })).hasUnavailableHost(stack), false);
  });

  it("reports that it lacks the settings of a cluster that a program defines", async () => {
    const opened = { deployment: { resources: [{ type: types.cluster, urn: "", outputs: { arguments: "{}" } }] } };
    for (const open of [fail, async () => ({ opened, state: { read: fail } })]) {
      const selection = { withoutCluster: new Map([["luna", {}]]), stacks: ["luna"], skipped: [] };
      await addStoredClusters({ open } as unknown as Engine, selection as unknown as Selection, []);
      assert.deepEqual(selection.stacks, ["luna"]);
      assert.deepEqual(selection.skipped, [
        "skipped the settings of stack luna, because its state cannot be read: timeout",
      ]);
    }
  });
});
