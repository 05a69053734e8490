import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { withPrivateFolder } from "../../../../machines/tools/private-folder.ts";
import { nodeFlags } from "../../../../tools/node-flags.js";

const flags = [...nodeFlags, "--input-type=module", "--eval"];
const source = pathToFileURL(join(import.meta.dirname, "../../../../machines/tools/private-folder.ts")).href;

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

  it("are deleted if a signal ends the process", async () => {
    assert.deepEqual(await run(program, "SIGTERM"), [null, "SIGTERM"]);
    assert.deepEqual(readdirSync(folder), []);
    const [others, same] = await withPrivateFolder(async () => {
      const [handler, ...others] = (["SIGTERM", "SIGINT", "SIGHUP"] as const).map((name) =>
        process.listeners(name).at(-1),
      );
      return [others, handler];
    });
    assert.ok(same);
    assert.deepEqual(others, [same, same], "the same handler for all signals");
  });

  it("are kept while another listener finishes its work, and deleted at the end", async () => {
    const lenient = `process.on("SIGINT", () => setTimeout(() => process.exit(3), 50));${program}`;
    assert.deepEqual(await run(lenient, "SIGINT"), [3, null]);
    assert.deepEqual(readdirSync(folder), []);
  });
});
