import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { useInHints } from "../../../src/cli/context/invocation.ts";
import { setInvocation } from "../../../src/config/hint-context.ts";
import { maintainHost } from "../../../src/features/hosts/cli/maintenance.ts";
import { rebootNodes } from "../../../src/features/hosts/cli/reboot.ts";
import { Cluster, type ClusterArgs } from "../../../src/program/public.ts";
import { runCommand as runAsText } from "../support/certificates.ts";
import { runCommand } from "../support/command-line.ts";
import { stopVms, withLab } from "../support/outside-pulumi.ts";
import { ProgramSite } from "../support/program-site.ts";
import { credentialsOf, errorsOf, rotateLuna } from "../support/rotation.ts";
import { neverStopped, silent } from "../support/site.ts";

describe("the commands for a Cluster with arguments, whose program returns no outputs", () => {
  const site = new ProgramSite();
  const args: ClusterArgs = { id: 102, release: "stable", network: { mode: "vlan" }, workers: { wk: { count: 1 } } };
  const luna = (more = {}) => new Cluster("luna", { ...args, ...more }, { folder: site.work });
  const orrery = (...words: string[]) => runCommand(site, 0, ...words);
  const faults = [{ operation: "create", token: "VmLegacy", subject: "lunawk", kind: "error" as const }];
  const status = async () => (await site.succeed("status luna --json")).luna ?? assert.fail();
  async function assertReady(): Promise<void> {
    await site.pass(300);
    const { summary } = await status();
    assert.deepEqual(summary?.kind === "cluster" && summary.nodes.map(({ state }) => state), Array(4).fill("ready"));
  }

  before(() => site.deploy("shared"));
  // Each command must work on a machine that has never used the cluster.
  beforeEach(() => rmSync(join(site.folder, ".orrery/lab/luna"), { recursive: true, force: true }));
  afterEach(() => setInvocation(undefined));
  after(() => site.remove());

  it("reports a first `up` that has failed", async () => {
    // Whatever the order of the other resources, pve01 then has a VM without a configuration.
    const fault = { operation: "create", token: "ConfigurationApply", subject: "lunacp01", kind: "error" as const };
    assert.match(await site.pulumi("up", luna, { faults: [fault] }), /injected fault/);
    assert.match((await status()).warnings.join(), /the last `up` has failed, and none has succeeded yet/);
    const place = { lab: true, folder: site.folder };
    useInHints(place);
    const terminal = { options: { display: () => silent, stop: neverStopped }, log() {} };
    const { error } = await maintainHost({ ...place, host: "pve01", dryRun: true }, terminal);
    assert.match(String(error), /has not finished; run `.* exec --lab --folder \S+ pulumi up -s luna`/);
    const reboot = rebootNodes({ ...place, cluster: "luna", nodes: ["lunacp01"] }, terminal.options, terminal.log);
    await assert.rejects(
      reboot,
      /the first `up` of cluster luna has not finished; run `.* exec --lab --folder \S+ pulumi up -s luna`/,
    );
    assert.equal(await site.pulumi("up", luna), "");
  });

  it("shows the cluster after a later `up` has failed, and keeps its credentials encrypted", async () => {
    assert.match(await site.pulumi("up", () => luna({ workers: { wk: { count: 2 } } }), { faults }), /injected fault/);
    await assertReady();
    assert.equal((await status()).details?.planned.nodes.length, 5);
    assert.doesNotMatch(JSON.stringify(site.resources()), /client-key-data|contexts:/);
  });

  it("backs the cluster up, and restores it after all control planes are lost", async () => {
    const { snapshot } = await orrery("backup", "luna");
    await withLab(site, ({ env }) => stopVms(env, ["lunacp01", "lunacp02", "lunacp03"], "delete"));
    assert.equal(await site.pulumi("refresh", luna, { target: ["**$proxmoxve:**"] }), "");
    assert.match(await site.pulumi("up", luna), /has lost its data/);
    await orrery("restore", "luna", "--from", snapshot);
    const mark = site.mark();
    assert.equal(await site.pulumi("refresh", luna), "");
    assert.equal(await site.pulumi("up", luna), "");
    await assertReady();
    // The add-ons have returned with the snapshot.
    assert.deepEqual(site.recordsSince(mark, "helm.install"), []);
  });

  it("hands out credentials, reboots a node, and powers the cluster off and on", async () => {
    await orrery("kubeconfig");
    assert.match(site.read(".orrery/lab/kubeconfig"), /name: luna/);
    await orrery("credentials", "luna", "ada");
    assert.deepEqual((await orrery("reboot", "luna", "lunawk01")).rebooted, ["lunawk01"]);
    await orrery("shutdown", "luna", "--yes");
    assert.deepEqual(
      (await status()).conditions?.map(({ kind }) => kind),
      ["shutdown"],
    );
    await orrery("power-on", "luna");
    await assertReady();
  });

  it("rotates the authorities, after which the program has no changes", async () => {
    await status();
    const old = credentialsOf(site);
    await rotateLuna(site, { apis: ["talos", "kubernetes"], reboot: false });
    await assertReady();
    assert.ok((await errorsOf(site, ["fd00:102::11"], old)).every(Boolean));
    assert.deepEqual(await errorsOf(site, ["fd00:102::11"]), ["", ""]);
    assert.equal(await site.pulumi("preview", luna, { expectNoChanges: true }), "");
  });

  it("explains how to replace a node that a rotation has left out", async () => {
    site.changeWorld(({ parts }) =>
      Object.assign(parts.talos?.machines["vm/102021"] ?? assert.fail(), { phase: "off" }),
    );
    const { text } = await runAsText(site, "rotate luna --talos --without lunawk01");
    assert.match(text, /lunawk01 has the old CA; run `.* replace luna lunawk01[^`]*`$/m);
  });

  it("is destroyed by its program", async () => {
    assert.equal(await site.pulumi("destroy", luna), "");
    assert.equal(site.vmCount(), 0);
  });
});
