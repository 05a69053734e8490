import assert from "node:assert/strict";
import { cpSync, rmSync } from "node:fs";
import { join } from "node:path";
import { types } from "../../../src/model/resource-types.ts";
import { ageCertificates, runCommand } from "../support/certificates.ts";
import { TestSite } from "../support/site.ts";

describe("the precautions of `exec pulumi`", function () {
  this.timeout(900_000);
  const site = new TestSite([]);
  const setOffline = (...offlineHosts) =>
    site.changeWorld(({ parts }) => Object.assign(parts.proxmox, { offlineHosts }));
  const stored = (stack, wanted) =>
    JSON.parse(site.read(`.orrery/lab/state/.pulumi/stacks/orrery/${stack}.json`)).checkpoint.latest.resources.filter(
      ({ type }) => type === wanted,
    );

  async function pulumi(line) {
    const { code, text } = await runCommand(site, `exec pulumi ${line} --yes --skip-preview`);
    return `${code} ${text}`;
  }

  before(async () => {
    cpSync(join(import.meta.dirname, "../cases/standalone-hosts"), site.folder, { recursive: true });
    site.edit("shared", ({ proxmox }) => Object.assign(proxmox, { hosts: { pve1: {}, pve2: {} } }));
    site.edit("x", (config) => Object.assign(config, { workers: { wk: { count: 1, hosts: ["pve2"] } } }));
    await site.deploy("x");
    // Its options for Node.js only work in the repository.
    rmSync(join(site.folder, "Pulumi.yaml"));
  });
  after(() => site.remove());

  it("keep the boot image of a host that is off in a refresh", async () => {
    setOffline("pve2");
    assert.match(await pulumi("up --refresh -s shared"), /^1 error: cannot refresh \S+-pve2, .* which skips them/);
    assert.match(await pulumi("refresh -s shared"), /^0 .*note: skipping \S+-pve2, because a host/s);
    assert.equal(stored("shared", types.downloadedFile).length, 2);
  });

  it("refresh the selected stack without its offline node", async () => {
    site.edit("x", (config) => Object.assign(config, { overrides: { xwk01: { offline: true } } }));
    await runCommand(site, "exec pulumi stack select x");
    const output = await pulumi("refresh");
    site.edit("x", (config) => delete config.overrides);
    setOffline();
    assert.match(output, /^0 .*note: skipping xwk01/s);
    assert.equal(stored("x", types.vm).length, 2);
  });

  it("refresh a cluster whose kubeconfig has expired", async () => {
    await site.withEngine("x", () => ageCertificates("x", process.cwd()));
    assert.match(await pulumi("refresh -s x"), /^0 /);
    assert.match(await pulumi("up --refresh -s x"), /^0 /);
  });

  it("only refresh the targets of a cluster that is shut down", async () => {
    assert.equal((await runCommand(site, "shutdown x --yes")).code, 0);
    assert.match(await pulumi("refresh -s x"), /^1 error: .*shut down.*; run `.* power-on x.*` first\n$/);
    assert.match(await pulumi("refresh -s x --target **$proxmoxve:**"), /^0 /);
  });

  it("run the program in a destroy, unless the user refuses that", async () => {
    assert.match(await pulumi("destroy -s x --run-program=false"), /^[^0].*You must run with the `--run-program`/s);
    assert.match(await pulumi("destroy -s shared"), /^[^0].*\bx\b/s);
    assert.equal(stored("shared", types.downloadedFile).length, 2);
    assert.match(await pulumi("destroy -s x"), /^0 /);
    assert.deepEqual(site.world().parts.proxmox.vms, {});
  });

  it("don't create a part of a cluster", async () => {
    for (const flag of ["--target", "--exclude"])
      assert.match(await pulumi(`up -s x ${flag} **::xwk01`), /^[^0].*cluster x cannot be created in part/s);
  });
});
