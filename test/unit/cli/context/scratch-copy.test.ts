import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { withWritableFolders } from "../../../../src/cli/context/scratch-copy.ts";
import { folderPrefix } from "../../../../src/util/abandoned-folders.ts";

describe("src/cli/context: the temporary copy of a full site", () => {
  const { XDG_RUNTIME_DIR } = process.env;
  let folder = "";
  before(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-scratch-"));
    process.env.XDG_RUNTIME_DIR = folder;
  });
  after(() => {
    if (XDG_RUNTIME_DIR === undefined) delete process.env.XDG_RUNTIME_DIR;
    else process.env.XDG_RUNTIME_DIR = XDG_RUNTIME_DIR;
    rmSync(folder, { recursive: true });
  });

  it("is deleted after its command was killed, even if the site has room again", async () => {
    const pids = [spawnSync("true").pid, process.pid];
    const copies = pids.map((pid) => join(folder, `${folderPrefix(pid)}abcdef`));
    for (const copy of copies) mkdirSync(join(copy, ".orrery"), { recursive: true });
    await withWritableFolders({ folder }, async () => {});
    assert.deepEqual(copies.map(existsSync), [false, true]);
  });
});
