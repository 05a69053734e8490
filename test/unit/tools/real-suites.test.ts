import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { globSync, mkdtempSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { projectFolder } from "../../../src/setup/places.js";
import { writeAtomically } from "../../../src/util/write-atomically.ts";
import { realFiles } from "../../tools/suites/files.ts";
import { environmentsOf } from "../../tools/suites/needs.ts";
import { runFiles } from "../../tools/suites/run-files.ts";

let cwd: string;
function withFolder(): void {
  beforeEach(() => {
    cwd = mkdtempSync(join(tmpdir(), "orrery-suites-"));
  });
  afterEach(() => rmSync(cwd, { recursive: true }));
}

describe("the files in test/real", () => {
  withFolder();
  const read = (path: string): string => readFileSync(join(projectFolder, path), "utf8");
  const filesWith = (name: string, header: string) => {
    writeAtomically(join(cwd, "test/real", `${name}.test.ts`), `/**\n * A test.\n * ${header}\n */`);
    return realFiles(cwd);
  };

  it("each have a command that can install their programs", () => {
    const files = realFiles(projectFolder);
    assert.equal(files.length, globSync("test/real/**/*.test.*", { cwd: projectFolder }).length);
    assert.ok(environmentsOf(files.filter(({ command }) => /^test:real( |$)/.test(command))).includes("kubernetes"));
  });

  it("have their types checked if no CI run starts them", () => {
    const { include } = JSON.parse(read("tsconfig.json"));
    const nightly = realFiles(projectFolder).filter(({ command }) => command === "nightly");
    const isChecked = (path: string) => include.some((entry: string) => `${path}/`.startsWith(`${entry}/`));
    const paths = ["test/real/spare-host", ...nightly.map(({ path }) => path)];
    assert.deepEqual(
      paths.filter((path) => !isChecked(path)),
      [],
      "add them to tsconfig.json",
    );
  });

  it("include no support code that nothing uses", () => {
    const paths = globSync("test/real/**", { cwd: projectFolder }).filter((path) =>
      statSync(join(projectFolder, path)).isFile(),
    );
    const users = [...paths, ...globSync("test/tools/**/*.ts", { cwd: projectFolder })];
    const texts = users.map((path) => ({ path, text: read(path) }));
    const isUsed = (path: string) => texts.some((user) => user.path !== path && user.text.includes(basename(path)));
    assert.deepEqual(
      paths.filter((path) => /\/support\/.*\.ts$/.test(path) && !isUsed(path)),
      [],
    );
  });

  for (const [name, header, command] of [
    ["servers/a", "", "test:real"],
    ["servers/a", "@slow", "test:real --slow"],
    ["kubernetes/a", "", "test:real:kubernetes"],
    ["kubernetes/a", "@nightly because it needs charts", "nightly"],
    ["talos/a", "It is not @nightly.", "test:real:talos"],
    ["talos/a", "@nightly", "nightly"],
  ]) {
    it(`belong to ${command}: ${name} ${header}`, () => assert.equal(filesWith(name, header)[0].command, command));
  }

  for (const [name, header, message] of [
    ["other/a", "", "no command runs other/a; move it, or add its folder to test/tools/suites/files.ts"],
    ["talos/old/a", "", "no command runs talos/old/a; move it, or add its folder to test/tools/suites/files.ts"],
    ["servers/a", "@manual it needs hosts", "servers/a cannot be @manual; give it a command, or delete it"],
    ["servers/a", "@nightly", "servers/a cannot be @nightly, because no command runs such a file of its folder"],
    ["talos/a", "@slow\n * @nightly", "talos/a cannot be @slow, because no command runs such a file of its folder"],
    ["servers/a", "@needs etcd bao", 'servers/a needs "bao"; add it to test/tools/suites/needs.ts'],
    ["servers/a", "@needs ovmf", 'servers/a needs "ovmf", which only the nightly workflow provides'],
  ]) {
    it(`are refused: ${message}`, () => assert.throws(() => environmentsOf(filesWith(name, header)), { message }));
  }

  it("fail `npm run test:real` if a program is missing, instead of being skipped", () => {
    const env = { PATH: cwd, ORRERY_TOOLS: cwd };
    const args = ["test/tools/suites/local.ts", "servers/login"];
    const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd: projectFolder, env, encoding: "utf8" });
    assert.deepEqual([status, stdout], [2, ""]);
    assert.match(stderr, /^error: cannot install etcd=[\d.]+: micromamba is not on the PATH$/m);
  });
});

describe("the runs of `npm run test:real`", () => {
  withFolder();
  const file = (name: string, script: string) => ({ name, command: ["sh", "-c", script, "sh"] });
  const passes = 'echo "  2 passing (1s)"';

  function run(files, args = []) {
    const lines: string[] = [];
    const print = (line: string) => lines.push(line.replace(/ \(\d+s\)$/, ""));
    return { totals: runFiles(files, { cwd, env: process.env, print, args }), lines };
  }

  it("continue after a file that fails, crashes or runs no test", () => {
    const { totals, lines } = run([
      file("a", 'echo "  1 passing"; echo "  2 failing"; exit 2'),
      file("b", "echo crashed; exit 1"),
      file("c", "echo nothing"),
      file("d", passes),
    ]);
    assert.deepEqual(totals, { passing: 3, failing: 4 });
    assert.deepEqual(lines, [
      "FAILED   a: tests passed: 1",
      "|   1 passing\n|   2 failing",
      "FAILED   b: tests passed: 0",
      "| crashed",
      "FAILED   c: tests passed: 0",
      "| nothing",
      "passed   d: tests passed: 2",
    ]);
  });

  it("do not fail a file only because it lacks the title", () => {
    const files = [file("a", 'echo "  0 passing"; exit 1'), file("b", 'echo "  0 passing\n  1 failing"; exit 1')];
    assert.equal(run(files, ["--grep", "a"]).totals.failing, 1);
    assert.equal(run(files).totals.failing, 2);
  });

  it("pass a title to the file as text", () => {
    const { lines } = run([file("a", `printf '%s\\n' "$@"`)], ["--grep", "a $(b) c"]);
    assert.equal(lines[1], "| --grep\n| a $(b) c");
  });
});
