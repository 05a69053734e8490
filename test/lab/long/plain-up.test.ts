/** Runs `index.ts` with plain `pulumi` against the lab. */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { promisify } from "node:util";
import { readStackFiles } from "../../../src/config/load.ts";
import { type Lab, openLab, siteOf } from "../../../src/lab/lab.ts";
import { addProgram } from "../../support/add-program.ts";
import { TestSite } from "../support/site.ts";

const project = join(import.meta.dirname, "../../..");

describe("index.ts with the Pulumi CLI and its language host", () => {
  const site = new TestSite();
  const { folder } = site;
  let lab: Lab;

  async function pulumi(line: string): Promise<string> {
    const backend = pathToFileURL(join(folder, "state")).href;
    const env = { ...process.env, ...lab.env, PULUMI_BACKEND_URL: backend, PULUMI_SKIP_UPDATE_CHECK: "1" };
    const args = [...line.split(" "), "--non-interactive", "--color", "never"];
    const running = promisify(execFile)("pulumi", args, { cwd: folder, env, maxBuffer: Number.POSITIVE_INFINITY });
    return running.then(
      ({ stdout }) => stdout,
      ({ stdout, stderr }) => Promise.reject(new Error(`pulumi ${line} failed:\n${stdout}${stderr}`)),
    );
  }

  const vms = () => Object.values(lab.world.state.parts.proxmox?.vms ?? {}).map(({ config }) => config.name);

  before(async () => {
    addProgram(folder);
    mkdirSync(join(folder, "state"));
    // The lab's providers run in this process, and read the charts in the project's folder.
    process.chdir(folder);
    lab = await openLab({ folder: join(folder, "lab"), site: siteOf(readStackFiles(folder)) });
    for (const stack of ["shared", "luna"])
      await pulumi(`stack init ${stack} --secrets-provider ${lab.secretsProvider}`);
  });

  after(async () => {
    await lab.close();
    process.chdir(project);
    site.remove();
  });

  it("creates shared and luna, which then have no changes", async () => {
    await pulumi("up --yes --stack shared");
    await pulumi("up --yes --stack luna");
    assert.equal(vms().length, 6);
    assert.match(
      await pulumi("stack output kubeconfig --show-secrets --stack luna"),
      /server: https:\/\/\[fd00:102::10\]/,
    );
    await pulumi("preview --expect-no-changes --stack luna");
  });

  it("reports a failed step without errors of the SDK, and does not advise to only run it again", async () => {
    site.edit("luna", (config) => Object.assign(config, { nodes: { labels: { changed: "yes" } } }));
    lab.world.faults.add({ provider: "talos", operation: "update", kind: "error" });
    const error = await pulumi("up --yes --skip-preview --stack luna").then(assert.fail, ({ message }) => message);
    lab.world.faults.clear();
    assert.match(error, /injected fault/);
    assert.doesNotMatch(error, /failed to deliver|Channel has been shut down|; run the command again/);
    site.edit("luna", (config) => Object.assign(config, { nodes: {} }));
  });

  it("runs the hooks: a removed control plane leaves etcd", async () => {
    site.edit("luna", (config) => Object.assign(config, { controlPlanes: { count: 1 } }));
    await pulumi("up --yes --skip-preview --stack luna");
    assert.equal(vms().length, 4);
    assert.equal(lab.world.state.records.filter(({ kind }) => kind === "etcd.leave").length, 2);
  });

  it("reports a wrong stack file without a stack trace", async () => {
    site.edit("luna", (config) => Object.assign(config, { id: 300 }));
    const error = await pulumi("preview --stack luna").then(assert.fail, ({ message }) => message);
    assert.match(error, /Pulumi\.luna\.yaml[\s\S]*300/);
    assert.doesNotMatch(error, /^\s+at .*:\d+:\d+/m);
    site.edit("luna", (config) => Object.assign(config, { id: 102 }));
  });

  it("destroys luna", async () => {
    await pulumi("destroy --yes --run-program --stack luna");
    assert.deepEqual(vms(), []);
  });
});
