import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { deleteAbandonedFolders, folderPrefix } from "../../../src/util/abandoned-folders.ts";
import { ownProcesses } from "../../../src/util/own-processes.ts";
import { nodeFlags } from "../../../tools/node-flags.ts";

const flags = [...nodeFlags, "--input-type=module", "--eval"];
const source = pathToFileURL(join(import.meta.dirname, "../../../src/util/private-folder.ts")).href;

/** A program that uses credentials in two private folders until it is stopped. */
const program = `
import { withPrivateFolder } from ${JSON.stringify(source)};
setInterval(() => {}, 1000);
const work = async ({ write }) => {
  await write("kubeconfig", "secret");
  console.log("written");
  return new Promise(() => {});
};
withPrivateFolder(async () => {});
withPrivateFolder(work);
withPrivateFolder(work);
`;

describe("private folders", () => {
  const folder = mkdtempSync(join(tmpdir(), "private-folder-test-"));
  after(() => rmSync(folder, { recursive: true }));

  async function run(text: string, signal: NodeJS.Signals): Promise<unknown[]> {
    const child = spawn(process.execPath, [...flags, text], {
      env: { ...process.env, TMPDIR: folder },
      stdio: ["ignore", "pipe", "inherit"],
    });
    let output = "";
    for await (const chunk of child.stdout) {
      output += chunk;
      if (output.split("written").length === 3) break;
    }
    assert.equal(readdirSync(folder).length, 2);
    child.kill(signal);
    return once(child, "exit");
  }

  for (const signal of ["SIGTERM", "SIGINT", "SIGHUP"] as const) {
    it(`are deleted if ${signal} ends the process`, async () => {
      assert.deepEqual(await run(program, signal), [null, signal]);
      assert.deepEqual(readdirSync(folder), []);
    });
  }

  it("let a signal end the process after a question, whose library keeps listening", async () => {
    const asking = `
      import { PassThrough } from "node:stream";
      import { PromptSession } from ${JSON.stringify(import.meta.resolve("../../../src/cli/command-line/prompt-session.ts"))};
      const session = new PromptSession(new PassThrough().end("yes\\n"), new PassThrough());
      await session.ask("continue?");
      session.close();
      setTimeout(() => process.exit(3), 5000);
      ${program}`;
    assert.deepEqual(await run(asking, "SIGTERM"), [null, "SIGTERM"]);
    assert.deepEqual(readdirSync(folder), []);
  });

  it("are kept while another listener finishes its work, and deleted at the end", async () => {
    const lenient = `process.on("SIGINT", () => setTimeout(() => process.exit(3), 50));${program}`;
    assert.deepEqual(await run(lenient, "SIGINT"), [3, null]);
    assert.deepEqual(readdirSync(folder), []);
  });

  it("of a killed run are deleted by the next run", async () => {
    await run(program, "SIGKILL");
    assert.equal(readdirSync(folder).length, 2);
    // `run` only finds the two folders of its own program.
    await run(program, "SIGTERM");
    assert.deepEqual(readdirSync(folder), []);
  });

  it("of a killed run stay while a tool of that run uses them", async function () {
    if (process.platform !== "linux") this.skip();
    await run(program, "SIGKILL");
    const [used = ""] = readdirSync(folder);
    const tool = spawn("cat", { env: { ...process.env, TMPDIR: join(folder, used) } });
    try {
      // At the event "spawn", /proc may not have the environment yet.
      tool.stdin.write("ready\n");
      await once(tool.stdout, "data");
      const { startMs = 0 } = ownProcesses()?.find(({ text }) => text.includes(used)) ?? {};
      assert.ok(startMs > performance.timeOrigin - 5000 && startMs < Date.now() + 5000);
      deleteAbandonedFolders(folder);
      assert.deepEqual(readdirSync(folder), [used]);
    } finally {
      tool.kill();
    }
    await once(tool, "exit");
    deleteAbandonedFolders(folder);
    assert.deepEqual(readdirSync(folder), []);
  });

  it("of a running process, of another container, and other folders stay", () => {
    const { pid: ended } = spawnSync("true");
    const names = [`${folderPrefix()}abcdef`, `orrery-${ended}-0123456789-abcdef`, "orrery-abcdef"];
    for (const name of names) mkdirSync(join(folder, name));
    const link = `${folderPrefix(ended)}linked`;
    symlinkSync(join(folder, "orrery-abcdef"), join(folder, link));
    mkdirSync(join(folder, `${folderPrefix(ended)}abcdef`));
    deleteAbandonedFolders(folder);
    assert.deepEqual(readdirSync(folder).sort(), [...names, link].sort());
  });
});
