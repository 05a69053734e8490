import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { projectFolder } from "../../../src/setup/places.js";
import { userShell } from "../../support/package.ts";

describe("a cancelled job, whose runner only signals the process of the step", () => {
  let site: string;
  before(() => {
    site = mkdtempSync(join(tmpdir(), "orrery-cancel-"));
    mkdirSync(join(site, "node_modules/.bin"), { recursive: true });
    writeFileSync(join(site, "package.json"), "{}");
    const program = join(site, "program.cjs");
    const stop = 'process.on("SIGTERM", () => { console.log("stopped"); process.exit(1); });';
    writeFileSync(program, `${stop} console.log("started"); setTimeout(() => {}, 60_000);`);
    const [launcher, entry] = [join(projectFolder, "tools/launch.js"), program].map((path) => JSON.stringify(path));
    const script = `#!/usr/bin/env node\nimport(${launcher}).then(({ launch }) => launch(${entry}, []));`;
    writeFileSync(join(site, "node_modules/.bin/orrery"), script, { mode: 0o755 });
  });
  after(() => rmSync(site, { recursive: true }));

  for (const [command, signal] of [
    ["node_modules/.bin/orrery", "SIGINT"],
    ["npx --no-install orrery", "SIGTERM"],
  ] as const) {
    it(`stops \`exec ${command}\` with ${signal}`, async () => {
      const step = spawn("sh", ["-c", `exec ${command}`], { cwd: site, env: userShell });
      let output = "";
      step.stdout.on("data", (text) => (output += text)).once("data", () => step.kill(signal));
      await once(step, "close");
      assert.equal(output, "started\nstopped\n");
    }).timeout(90_000);
  }
});
