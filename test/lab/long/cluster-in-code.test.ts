import assert from "node:assert/strict";
import { symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { run } from "../../../src/util/run-tool.ts";
import { runCommand } from "../support/command-line.ts";
import { ProgramSite } from "../support/program-site.ts";

const root = join(import.meta.dirname, "../../..");

const program = `import { Config, getStack, StackReference } from "@pulumi/pulumi";
import { Cluster, program } from ${JSON.stringify(join(root, "src/program/public.ts"))};

export default async () => {
  const site = { folder: import.meta.dirname };
  if (getStack() === "shared") return program(site);
  const config = new Config("acme");
  const release = config.getBoolean("refers")
    ? new StackReference("own", { name: "organization/orrery/shared" }).getOutput("releases").apply((all) => Object.keys(all)[0])
    : "stable";
  const owner = config.getBoolean("varies") ? String(process.pid) : config.get("owner");
  const machine = { patches: ["@motd.yaml"] };
  new Cluster("luna", { id: 102, release, owner, machine, network: { mode: "vlan" }, controlPlanes: { count: 1 }, workers: {} }, site);
};
`;

describe("the commands that run the program, for a cluster defined in code", () => {
  const site = new ProgramSite();
  const luna = async (code: number, ...words: string[]) =>
    (await runCommand(site, code, ...words)).stacks.find(({ stack }) => stack === "luna");

  before(async () => {
    await site.deploy("shared");
    symlinkSync(join(root, "node_modules"), join(site.folder, "node_modules"));
    writeFileSync(join(site.folder, "package.json"), '{ "type": "module" }');
    writeFileSync(join(site.folder, "motd.yaml"), "machine: { sysctls: { vm.swappiness: '7' } }\n");
    writeFileSync(join(site.folder, "index.ts"), program);
  });
  after(() => site.remove());

  it("preview it before its first `up`, without its name", async () => {
    const { result, comparison } = await luna(0, "preview");
    assert.deepEqual([result, comparison.after.nodes.map(({ name }) => name)], ["planned", ["lunacp01"]]);
  });

  it("deploy it in a job of CI, and then find no drift", async () => {
    const args = [join(root, "src/cli/main.ts"), "ci", "deploy", "luna", "--lab", "--folder", site.folder];
    const { code, stdout, stderr } = await run(process.execPath, args, { timeoutSeconds: 600 });
    assert.equal(code, 0, stdout + stderr);
    assert.equal(site.vmCount(), 1);
    const { drift, health } = await runCommand(site, 0, "drift");
    assert.deepEqual([drift, health.length], [[], 1]);
  });

  it("store arguments that change no resource, and read them from another stack", async () => {
    site.setConfig({ "acme:refers": true, "acme:owner": "ada" });
    const { result, changes, summary } = await luna(0, "up", "luna", "--only");
    assert.deepEqual([result, summary.nodes.length], ["changed", 1], JSON.stringify(changes));
    assert.equal((await luna(0, "preview", "luna", "--only")).result, "unchanged");
  });

  it("refuse arguments that differ in each run", async () => {
    site.setConfig({ "acme:varies": true });
    const { failure } = await luna(1, "up", "luna", "--only");
    assert.match(JSON.stringify(failure.causes), /the arguments of Cluster differ between two runs/);
  });

  it("destroy it", async () => {
    site.setConfig({ "acme:owner": "ada" });
    assert.equal((await luna(0, "destroy", "luna", "--yes")).result, "destroyed");
    assert.equal(site.vmCount(), 0);
  });
});
