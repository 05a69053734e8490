/** Small programs without Orrery. Orrery's language host and an official one must both pass. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { projectFolder } from "../../../src/setup/places.js";

describe("the language host, with the Pulumi CLI", () => {
  let folder: string;

  function start(line: string) {
    const backend = { PULUMI_BACKEND_URL: `file://${folder}`, PULUMI_CONFIG_PASSPHRASE: "test" };
    const env = {
      ...process.env,
      ...backend,
      PULUMI_HOME: join(folder, "home"),
      PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION: "true",
    };
    return spawn("pulumi", [...line.split(" "), "--non-interactive"], { cwd: folder, env });
  }

  async function pulumi(line: string): Promise<string> {
    const child = start(line);
    const [stdout, stderr, [code]] = await Promise.all([text(child.stdout), text(child.stderr), once(child, "close")]);
    return `${code === 0 ? "succeeded" : "failed"}: ${stdout}${stderr}`;
  }

  function writeProgram(code: string): void {
    writeFileSync(join(folder, "index.js"), `const pulumi = require("@pulumi/pulumi");\n${code}`);
  }

  before(async () => {
    folder = realpathSync(mkdtempSync(join(tmpdir(), "orrery-host-")));
    symlinkSync(join(projectFolder, "node_modules"), join(folder, "node_modules"));
    const runtime = { name: "nodejs", options: { typescript: false, nodeargs: "--title='two words'" } };
    writeFileSync(join(folder, "Pulumi.yaml"), JSON.stringify({ name: "small", runtime }));
    await pulumi("stack init dev");
  });
  after(() => rmSync(folder, { recursive: true, force: true }));

  it("passes the stack, its secrets and nodeargs to the program, and shows its output", async () => {
    await pulumi("config set --secret password swordfish");
    writeProgram(`const password = new pulumi.Config().requireSecret("password");
const facts = [pulumi.getStack(), pulumi.runtime.isDryRun(), process.title, pulumi.runtime.isConfigSecret("small:password")];
password.apply((value) => console.log([...facts, value.toUpperCase(), pulumi.runtime.getRootDirectory()].join()));`);
    const output = await pulumi("preview");
    assert.match(output, /^succeeded/);
    assert.ok(output.includes(`dev,true,two words,true,SWORDFISH,${folder}`), output);
  });

  for (const code of ["process.exit(7)", "process.exit(32)", 'process.kill(process.pid, "SIGKILL")']) {
    it(`fails after ${code}, because the engine would delete the remaining resources`, async () => {
      writeProgram(code);
      assert.match(await pulumi("preview"), /^failed/);
    });
  }

  it("deletes nothing if a resource of Orrery's program waits forever", async () => {
    const patch = JSON.stringify(join(projectFolder, "src/operations/sdk-patches/whole-program.ts"));
    const waitFor = (dependsOn: string) =>
      writeProgram(`module.exports = () => require(${patch}).registerAllResources(async () => {
  new pulumi.ComponentResource("test:index:Own", "kept", {}, { dependsOn: ${dependsOn} });
});`);
    waitFor("[]");
    assert.match(await pulumi("up --yes --skip-preview"), /^succeeded/);
    waitFor("new Promise(() => {})");
    const output = await pulumi("up --yes --skip-preview");
    assert.match(await pulumi("stack export"), /test:index:Own::kept/);
    assert.match(output, /^failed.*the program cannot finish/s);
  });

  it("ends a program that ignores Ctrl-C when the CLI is killed", async () => {
    const server = createServer().listen(0, "127.0.0.1");
    await once(server, "listening");
    writeProgram(`process.on("SIGINT", () => {}); require("net").connect(${server.address().port}, "127.0.0.1");`);
    const cli = start("preview");
    const [program] = await once(server, "connection");
    server.close();
    cli.kill("SIGKILL");
    await once(program.resume(), "close");
  });
});
