/** A new site in the shell of a user: with a script, a terminal, a proxy, and without Go. */
import assert from "node:assert/strict";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { projectFolder } from "../../../src/setup/places.js";
import { findOnPath } from "../../../src/setup/programs.ts";
import { userShell } from "../../support/package.ts";
import { commandsOf } from "../../support/page-commands.ts";
import { freePort } from "../../support/ports.ts";
import { inTerminal } from "../../support/terminal.ts";
import { linkOrrery, typeCommands } from "../support/follow-page.ts";

describe("a new site in a user's shell", function () {
  this.timeout(600_000);
  const cwd = mkdtempSync(join(tmpdir(), "orrery-shell-"));
  const read = (file) => readFileSync(join(cwd, file), "utf8");
  const edit = (file, from, to) => writeFileSync(join(cwd, file), read(file).replace(from, to));
  let proxy: string;

  before(async () => {
    linkOrrery(cwd);
    symlinkSync(join(projectFolder, "node_modules/@pulumi"), join(cwd, "node_modules/@pulumi"));
    const url = `http://127.0.0.1:${await freePort()}`;
    proxy = `http_proxy=${url} https_proxy=${url} HTTP_PROXY=${url} HTTPS_PROXY=${url} no_proxy=localhost NO_PROXY=`;
    await typeCommands(cwd, ["npx orrery init --yes --endpoint none"]);
  });
  after(() => rmSync(cwd, { recursive: true, force: true }));

  it("deploys with the manual's script for the Automation API, behind a proxy", async () => {
    const page = readFileSync(join(projectFolder, "docs/pulumi.md"), "utf8");
    const [, script] = /^## Use the Automation API$.+?```ts\n(.+?)```/ms.exec(page);
    writeFileSync(join(cwd, "deploy.ts"), script);
    const deploy = commandsOf("docs/pulumi.md").find((line) => line.includes("--lab node"));
    await typeCommands(cwd, [`${proxy} npx orrery start luna`]);
    edit("Pulumi.luna.yaml", /^ {4}workers:/m, "    nodes: { labels: { team: shop } }\n$&");
    const before = read("Pulumi.luna.yaml");
    const output = await typeCommands(cwd, [`${proxy} ${deploy}`]);
    assert.match(output, /luna: \d+ to update.*without a reboot.*\d+ updated.*luna: healthy/s);
    assert.equal(read("Pulumi.luna.yaml"), before);
  });

  it("runs plain Pulumi with a proxy that Orrery's launcher has not seen", async () => {
    const line = `npx orrery exec --lab sh -c 'cd "$ORRERY_LAB_WORK" && ${proxy} pulumi preview -s shared'`;
    assert.match(await typeCommands(cwd, [line]), /\d+ unchanged/);
  });

  it("ends the preview of `pulumi up` with the data loss in a terminal, and keeps the outputs for scripts", async () => {
    const pulumi = "npx orrery exec --lab pulumi";
    await typeCommands(cwd, [`${pulumi} config set --path orrery:cluster.workers.wk.count 1 -s luna`]);
    const env = { ...userShell, TERM: "xterm", PULUMI_DISABLE_CI_DETECTION: "1" };
    const { screen } = await inTerminal(`${pulumi} up -s luna`, { cwd, env }, () => "no");
    const [between] =
      /data loss: lunawk02(?!.*data loss: lunawk02).*?Do you want to perform/s.exec(screen) ?? assert.fail(screen);
    assert.ok(between.split("\n").length < 20, between);
    assert.match(await typeCommands(cwd, [`${pulumi} preview -s luna`]), /data loss: lunawk02.*Outputs:/s);
  });
});

describe("a site with Crossplane, in a lab without Go", () => {
  let cwd: string;
  const withoutGo = (words) => `PATH="$PWD/bin" node_modules/.bin/orrery ${words} --lab`;
  const copy = (example) => `cp node_modules/orrery/examples/${example}/Pulumi.* .`;

  beforeEach(() => {
    cwd = mkdtempSync(join(tmpdir(), "orrery-no-go-"));
    linkOrrery(cwd);
    mkdirSync(join(cwd, "bin"));
    for (const name of ["git", "sh"]) symlinkSync(findOnPath(name, process.env), join(cwd, "bin", name));
    writeFileSync(join(cwd, "bin/pulumi"), `#!/bin/sh\nexec '${findOnPath("pulumi", process.env)}' "$@"\n`, {
      mode: 0o755,
    });
  });
  afterEach(() => rmSync(cwd, { recursive: true, force: true }));

  it("is refused before the first change if a composition creates its clusters", async () => {
    const output = await typeCommands(cwd, [copy("harvester"), `! ${withoutGo("up --push")}`]);
    assert.match(output, /^set-up: the lab needs a Go program .* in platform: Go is not on the PATH: install Go 1.27/m);
    assert.equal(existsSync(join(cwd, ".orrery")), false);
    assert.doesNotMatch(await typeCommands(cwd, [withoutGo("status"), withoutGo("up shared")]), /\bGo\b/);
  });

  it("only gets a warning otherwise", async () => {
    const output = await typeCommands(cwd, [copy("platform"), withoutGo("setup")]);
    assert.match(output, /^warning: the lab needs a Go program .* in sol, and continues without them/m);
  });
});
