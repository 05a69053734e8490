import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import os from "node:os";
import path from "node:path";
import { openCommand } from "../../../../src/lab/command/index.ts";
import { unknown } from "../../../../src/lab/protocol/properties.ts";
import type { ResourceType } from "../../../../src/lab/protocol/provider.ts";
import { World } from "../../../../src/lab/world/world.ts";

const context = {
  urn: "urn:pulumi:shared::orrery::orrery:index:TalosImage$command:local:Command::stable-build",
  timeoutSeconds: 0,
};

describe("the lab's command provider", () => {
  let folder: string;
  let world: World;
  let lab: ReturnType<typeof openCommand>;
  let command: ResourceType;

  beforeEach(() => {
    folder = mkdtempSync(path.join(os.tmpdir(), "command-"));
    world = new World({ version: 1, nowMs: 0, events: [], counters: {}, records: [], parts: {} }, () => {});
    lab = openCommand(world, { PATH: process.env.PATH, COLOUR: "blue", FOLDER: folder });
    command = lab.provider.resources["command:local:Command"] as ResourceType;
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  it("runs create with the shell, in its environment", async () => {
    const inputs = {
      create: 'cat; echo "$COLOUR $SHAPE" | tee "$FOLDER/shape" >&2',
      stdin: "in\n",
      environment: { SHAPE: "round" },
    };
    const { id, outputs } = await command.create(inputs, context);
    assert.match(id, /^stable-build[0-9a-f]{8}$/);
    assert.deepEqual(outputs, { ...inputs, stdout: "in", stderr: "blue round" });
    assert.equal(readFileSync(path.join(folder, "shape"), "utf8"), "blue round\n");
    assert.deepEqual(world.state.records, [{ atMs: 0, kind: "command.create", subject: "stable-build" }]);
  });

  it("reports the output of a failed command", async () => {
    await assert.rejects(command.create({ create: "echo no space; exit 3" }, context), {
      message: 'exit status 3: running "echo no space; exit 3":\nno space\n',
    });
  });

  it("runs create again if there is no update command", async () => {
    const inputs = { create: "echo again" };
    const olds = { create: "echo one", stdout: "one", stderr: "" };
    const updated = await command.update("id", { create: "echo one" }, olds, inputs, context);
    assert.deepEqual(updated, { ...inputs, stdout: "again", stderr: "" });
    const update = { ...inputs, update: "echo updated" };
    assert.equal((await command.update("id", inputs, olds, update, context)).stdout, "updated");
  });

  it("passes the previous output to update and delete, unless that is disabled", async () => {
    const update = 'echo "$PULUMI_COMMAND_STDOUT,$PULUMI_COMMAND_STDERR"';
    const olds = { stdout: "out", stderr: "err" };
    const outputWith = async (more: object) =>
      (await command.update("id", {}, olds, { update, ...more }, context)).stdout;
    assert.equal(await outputWith({}), "out,err");
    assert.equal(await outputWith({ addPreviousOutputInEnv: false }), ",");
    await command.delete("id", {}, { ...olds, delete: `${update} >"$FOLDER/last"` }, context);
    assert.equal(readFileSync(path.join(folder, "last"), "utf8"), "out,err\n");
  });

  it("runs a command with its interpreter, in its directory", async () => {
    const create = 'require("node:fs").writeFileSync("made", "here")';
    await command.create({ create, interpreter: [process.execPath, "-e"], dir: folder }, context);
    assert.equal(readFileSync(path.join(folder, "made"), "utf8"), "here");
  });

  it("keeps the output if an update has no command", async () => {
    const news = { delete: "true" };
    assert.deepEqual(await command.update("id", {}, { stdout: "kept", stderr: "" }, news, context), {
      ...news,
      stdout: "kept",
      stderr: "",
    });
  });

  it("runs the delete command in the state", async () => {
    const outputs = { delete: 'echo made >"$FOLDER/gone"', stdout: "made", stderr: "" };
    await command.delete("id", {}, outputs, context);
    assert.equal(readFileSync(path.join(folder, "gone"), "utf8"), "made\n");
    await command.delete("id", {}, { stdout: "", stderr: "" }, context);
  });

  for (const { name, olds, news, changed, replaces } of [
    { name: "nothing", olds: { create: "a" }, news: { create: "a" }, changed: [], replaces: [] },
    { name: "a command", olds: { create: "a" }, news: { create: "b" }, changed: ["create"], replaces: [] },
    {
      name: "the environment",
      olds: { environment: { A: "1" } },
      news: { environment: { A: "2" } },
      changed: ["environment"],
      replaces: [],
    },
    {
      name: "a trigger",
      olds: { triggers: [1] },
      news: { triggers: [2] },
      changed: ["triggers"],
      replaces: ["triggers"],
    },
    { name: "a removed input", olds: { create: "a", dir: "/" }, news: { create: "a" }, changed: ["dir"], replaces: [] },
  ]) {
    it(`detects a change of ${name}`, async () => {
      assert.deepEqual(await command.diff("id", olds, {}, news, context), { changed, replaces });
    });
  }

  for (const { inputs, failures } of [
    { inputs: { create: "a", environment: { A: "1" }, triggers: ["x"] }, failures: [] },
    { inputs: { create: unknown }, failures: [] },
    { inputs: { craete: "a" }, failures: [{ property: "craete", reason: 'unknown key (did you mean "create"?)' }] },
    { inputs: { create: 1 }, failures: [{ property: "create", reason: "must be text" }] },
    { inputs: { dir: "here", interpreter: ["bash", "-c"], addPreviousOutputInEnv: true }, failures: [] },
    { inputs: { assetPaths: ["*"] }, failures: [{ property: "assetPaths", reason: "the lab does not support it" }] },
  ]) {
    it(`checks ${JSON.stringify(inputs)}`, async () => {
      assert.deepEqual((await command.check(inputs)).failures, failures);
    });
  }

  it("has unknown outputs in a preview", () => {
    assert.deepEqual(command.previewCreate?.({ create: "a" }), {
      create: "a",
      stdout: unknown,
      stderr: unknown,
    });
  });

  it("terminates a command after its timeout, and all of them when it closes", async () => {
    await assert.rejects(command.create({ create: "exec sleep 60" }, { ...context, timeoutSeconds: 0.05 }), /SIGKILL/);
    const running = command.create({ create: "exec sleep 60" }, context);
    lab.close();
    await assert.rejects(running, /signal: SIGKILL/);
  });
});
