import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { projectFolder } from "../../../src/setup/places.js";
import { copyToRepository } from "../../support/package.ts";
import { labCommandsOf } from "../../support/page-commands.ts";
import { typeCommands } from "../support/follow-page.ts";
import { checkWarnings } from "../support/page-warnings.ts";

describe("the commands of the README, in a fresh clone", function () {
  this.timeout(900_000);
  const readme = readFileSync(join(projectFolder, "README.md"), "utf8");
  const commands = labCommandsOf("README.md");
  let clone: string;

  const shell = (...lines: string[]): Promise<string> => typeCommands(clone, lines);

  before(() => {
    clone = mkdtempSync(join(tmpdir(), "orrery-clone-"));
    copyToRepository(clone);
    symlinkSync(join(projectFolder, "node_modules"), join(clone, "node_modules"));
  });
  after(() => rmSync(clone, { recursive: true, force: true }));

  it("follow lines that index.ts has", () => {
    const example = readFileSync(join(clone, "index.ts"), "utf8").replace(/^ +/gm, "");
    const [, quoted] = /```ts\n(.+?)```/s.exec(readme) ?? assert.fail();
    assert.ok(example.includes(quoted), quoted);
  });

  it("deploy luna, an edit with the printed preview, and a new cluster, and report both as healthy", async () => {
    const [, text = "", name = ""] = /```yaml\n(# (Pulumi\.\w+\.yaml).+?)```/s.exec(readme) ?? assert.fail();
    writeFileSync(join(clone, name), text);
    const output = await typeCommands(clone, commands);
    checkWarnings("README.md", output);
    const [, preview] = /```text\n(.+?)```/s.exec(readme) ?? assert.fail();
    const unwrapped = (text) => text.replace(/\s+/g, " ");
    assert.ok(unwrapped(output).includes(unwrapped(preview)), output);
    assert.match(output, /luna: \d+ created.*Previewing update \(luna\).*Updating \(luna\).*3 updated/s);
    const status = output.slice(output.indexOf("status --strict"), output.indexOf("report --to"));
    assert.doesNotMatch(status, /lunawk01/);
    assert.match(output, /--strict.*luna: healthy, 6 of 6.*mars: healthy, 6 of 6/s);
    assert.match(readFileSync(join(clone, "report/index.html"), "utf8"), /marswk03/);
    const changes = await shell("git status --porcelain -- . ':!node_modules'");
    assert.match(changes, /'\n M Pulumi.luna.yaml\n\?\? Pulumi.mars.yaml\n$/);
  });

  it("name --lab if the reader forgets it", async () => {
    const withoutLogin = "PULUMI_HOME=.orrery/no-login PULUMI_ACCESS_TOKEN=";
    for (const words of ["status", "report --to report"]) {
      const output = await shell(`! ${withoutLogin} npx orrery ${words}`);
      assert.ok(output.includes(`to see the stacks in the lab, run npx orrery ${words} --lab`), output);
    }
  });

  it("have the same result with Pulumi alone as with npm start", async () => {
    rmSync(join(clone, ".orrery"), { recursive: true });
    const plainUps = ["shared", "luna"].map((stack) => `npx orrery exec --lab pulumi up -s ${stack}`);
    const output = await shell(...plainUps, "npm start");
    assert.match(output, /Updating \(luna\).*lunawk03 created.*luna: no changes/s);
  });

  it("preview a cluster whose add-ons need secrets", async () => {
    assert.match(await shell("npx orrery exec --lab pulumi preview -s sol"), /\d+ to create/);
  });

  it("refresh luna with its program", async () => {
    assert.match(
      await shell("npx orrery exec --lab pulumi refresh -s luna --run-program --skip-preview"),
      /\d+ unchanged/,
    );
  });
});
