import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { chmodSync, lstatSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { writeAtomically } from "../../../src/util/write-atomically.ts";

describe("an atomic write", () => {
  let folder: string;
  let file: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-atomic-"));
    file = join(folder, "file");
  });
  afterEach(() => rmSync(folder, { recursive: true }));
  const modeOf = (path) => statSync(path).mode & 0o777;

  /** Runs statements in another process, after a shell command that sets its limits. */
  function runAfter(command, statements) {
    const source = JSON.stringify(import.meta.resolve("../../../src/util/write-atomically.ts"));
    const code = `import { writeAtomically } from ${source}; const file = ${JSON.stringify(file)}; ${statements}`;
    const args = ["-c", `${command}; exec "$@"`, "sh", process.execPath, "--input-type=module", "-e", code];
    return spawnSync("sh", args, { encoding: "utf8" });
  }

  it("follows the umask for a new file, keeps the mode of an existing one, and sets a given one", () => {
    runAfter("umask 027", 'writeAtomically(file, "a")');
    assert.equal(modeOf(file), 0o640);
    chmodSync(file, 0o755);
    writeAtomically(file, "b");
    assert.equal(modeOf(file), 0o755);
    writeAtomically(file, "c", 0o600);
    assert.deepEqual([modeOf(file), readFileSync(file, "utf8")], [0o600, "c"]);
  });

  it("keeps a symbolic link", () => {
    writeAtomically(join(folder, "new/target"), "old");
    symlinkSync("new/target", file);
    writeAtomically(file, "new");
    assert.ok(lstatSync(file).isSymbolicLink());
    assert.equal(readFileSync(join(folder, "new/target"), "utf8"), "new");
  });

  it("keeps the old content if only a part of the new one fits", () => {
    writeAtomically(file, "old");
    const { stderr } = runAfter("ulimit -f 8", "writeAtomically(file, Buffer.alloc(100_000))");
    assert.match(stderr, /EFBIG/);
    assert.deepEqual([readdirSync(folder), readFileSync(file, "utf8")], [["file"], "old"]);
  });

  it("leaves no signal handler, which would keep a private folder's handler from ending the process", () => {
    const count = '["SIGINT", "SIGTERM", "SIGHUP"].map((signal) => process.listenerCount(signal)).join()';
    const code = `writeAtomically(file, "a"); process.once("beforeExit", () => console.log(${count}));`;
    assert.equal(runAfter("true", code).stdout, "0,0,0\n");
  });

  const interrupted = `
    const fs = process.getBuiltinModule("fs");
    fs.fsyncSync = () => process.kill(process.pid, "SIGTERM");
    await fs.promises.readdir(".");
    writeAtomically(file, "a");`;

  it("finishes, and then obeys a signal that has arrived in the meantime", () => {
    assert.equal(runAfter("true", interrupted).signal, "SIGTERM");
    assert.deepEqual([readdirSync(folder), readFileSync(file, "utf8")], [["file"], "a"]);
  });

  it("leaves such a signal to a handler that is added after it", () => {
    const handler = 'process.on("SIGTERM", () => console.log(process.listenerCount("SIGTERM")));';
    const { status, stdout } = runAfter("true", interrupted + handler);
    assert.deepEqual([status, stdout], [0, "1\n"]);
  });

  it("replaces a read-only file, which stays so", () => {
    chmodSync(folder, 0o777);
    // Root can write to any file.
    const asUser = "if (process.getuid() === 0) process.setuid(65534);";
    const { stderr } = runAfter("true", `writeAtomically(file, "old", 0o444); ${asUser} writeAtomically(file, "new");`);
    assert.doesNotMatch(stderr, /EACCES/);
    assert.deepEqual([modeOf(file), readFileSync(file, "utf8")], [0o444, "new"]);
  });
});
