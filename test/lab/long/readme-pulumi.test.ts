import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { projectFolder } from "../../../setup/places.js";
import { copyToRepository, userShell } from "../../support/package.ts";

describe("the Pulumi commands of the README, in a fresh clone", function () {
  this.timeout(600_000);
  const readme = readFileSync(join(projectFolder, "README.md"), "utf8");
  const [, definition, commands] = /```sh\n(pulumi\(\).*?)\n(.+?)\n```/s.exec(readme) ?? assert.fail();
  let clone: string;

  function shell(lines: string): string {
    const env = { ...userShell, PULUMI_SKIP_CONFIRMATIONS: "true" };
    const script = `exec 2>&1\n${definition}\n${lines}`;
    const { status, stdout } = spawnSync("sh", ["-ec", script], { cwd: clone, env, encoding: "utf8" });
    assert.equal(status, 0, stdout);
    return stdout;
  }

  before(() => {
    clone = mkdtempSync(join(tmpdir(), "orrery-clone-"));
    copyToRepository(clone);
    symlinkSync(join(projectFolder, "node_modules"), join(clone, "node_modules"));
  });
  after(() => rmSync(clone, { recursive: true, force: true }));

  it("follow lines that the example of the components has", () => {
    const example = readFileSync(join(clone, "examples/components/index.ts"), "utf8").replace(/^ +/gm, "");
    const [, quoted] = /```ts\n(.+?)```/s.exec(readme) ?? assert.fail();
    assert.ok(example.includes(quoted), quoted);
  });

  it("deploy luna, in which the preview and the Automation API then find no changes", () => {
    const output = shell(commands);
    assert.match(
      output,
      /Updating \(luna\).*lunawk03 created.*Previewing update \(luna\).*Resources:\s+\d+ unchanged/s,
    );
    assert.match(output, /luna: no changes/);
    assert.equal(shell("git status --porcelain -- . ':!node_modules'"), "");
  });

  it("preview a cluster whose add-ons need secrets", () => {
    assert.match(shell("pulumi preview -s sol"), /\d+ to create/);
  });

  it("refresh luna with its program", () => {
    assert.match(shell("pulumi refresh -s luna --run-program --skip-preview"), /\d+ unchanged/);
  });
});
