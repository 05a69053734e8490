import assert from "node:assert/strict";
import { cpSync, existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { Tracker } from "../../../src/cli/progress/tracker.ts";
import { renderPage } from "../../../src/cli/report/page.ts";
import { ProxmoxApi } from "../../../src/proxmox/api.ts";
import { VmControl } from "../../../src/proxmox/vms/vm-control.ts";
import { noImage, VmDrives } from "../../../src/proxmox/vms/vm-drive.ts";
import { runCommand as runAsText } from "../support/certificates.ts";
import { runCommand } from "../support/command-line.ts";
import { stopVms, withLab } from "../support/outside-pulumi.ts";
import { silent, TestSite } from "../support/site.ts";

function siteOf(name: string): TestSite {
  const site = new TestSite([]);
  before(() => cpSync(join(import.meta.dirname, "../cases", name), site.folder, { recursive: true }));
  // Each command must work on a machine that has never used the cluster.
  beforeEach(() => rmSync(join(site.folder, ".orrery/lab/x"), { recursive: true, force: true }));
  after(() => site.remove());
  return site;
}

async function failUp(site: TestSite, line: string): Promise<void> {
  assert.equal((await site.run(line, silent, { previewFirst: false })).ok, false);
  await site.pass(120);
}

async function statusOf(site: TestSite): Promise<{ nodes: string[]; warnings: string[] }> {
  const { summary, warnings } = (await site.succeed("status x")).x ?? assert.fail();
  assert.ok(summary?.kind === "cluster");
  return {
    nodes: summary.nodes.map(({ name, role, addresses, state }) => `${name} ${role} ${addresses} ${state}`),
    warnings: warnings.map((text) => text.replace(/run .* (\S+ x)$/, "run $1")),
  };
}

describe("a cluster whose first `up` has failed in an add-on", () => {
  const site = siteOf("commands-after-failed-up");
  before(() => failUp(site, "up x"));

  it("has its node and the failure in `status`", async () => {
    const { nodes, warnings } = await statusOf(site);
    assert.deepEqual(nodes, ["one controlplane 192.168.7.11 ready"]);
    assert.match(warnings.join(), /^the last `up` has failed, and none has succeeded yet .*; to continue, run up x$/);
  });

  it("can be backed up", async () => {
    assert.ok(existsSync((await runCommand(site, 0, "backup", "x")).snapshot));
  });

  it("has a kubeconfig", async () => {
    await runCommand(site, 0, "kubeconfig", "x");
    assert.match(site.read(".orrery/lab/kubeconfig"), /server: https:\/\/192\.168\.7\.10:6443/);
  });

  it("needs an `up` before a rotation", async () => {
    const { text } = await runAsText(site, "rotate x --talos");
    assert.match(text, /the first `up` of cluster x has not finished; run `.* up x --lab/);
  });
});

describe("a cluster whose first `up` has failed before the bootstrap", () => {
  const site = siteOf("status-advises-restart");

  it("is only a problem for `kubeconfig` if the command names it", async () => {
    const faults = [{ provider: "command", operation: "create", kind: "error" } as const];
    assert.equal((await site.run("up x", silent, { faults })).ok, false);
    const problemsOf = async (...names: string[]) =>
      (await runCommand(site, 1, "kubeconfig", ...names)).problems.join();
    assert.match(await problemsOf("x"), /^the first `up` of cluster x has not finished/);
    assert.match(await problemsOf(), /^no cluster is deployed/);
  });
});

describe("a cluster that differs from its last successful `up`", function () {
  this.bail(true);
  const site = siteOf("status-advises-restart");
  const edit = (values: object) => site.edit("x", (config) => Object.assign(config, values));
  const broken = { manifests: [{ apiVersion: "example.net/v1", kind: "Undefined", metadata: { name: "a" } }] };
  const nodes = ["xcp01 controlplane 192.168.7.11 ready", "xwk01 worker 192.168.7.21 ready"];
  const failed = "the last `up` has failed; to continue, run up x";
  const undeployed = (change: string) =>
    `the stack file has changes that are not deployed (${change}); to deploy them, run up x`;
  before(() => site.deploy("x"));

  it("needs an `up` and no restart after an edit, in `status` and in the report", async () => {
    cpSync(join(site.folder, "next.yaml"), join(site.folder, "Pulumi.x.yaml"));
    const change = "change the memory of xcp01 from 4096 MiB to 16384 MiB";
    assert.deepEqual((await statusOf(site)).warnings, [undeployed(change)]);
    const outcome = await site.run("status --json");
    assert.deepEqual(outcome.stacks.at(-1)?.details?.pending, [change]);
    const page = renderPage(outcome, Date.now());
    assert.match(page, /changes that are not deployed .* up x/);
    assert.doesNotMatch(page, /restarted/);
    edit({ controlPlanes: { count: 1 } });
  });

  it("has the worker that a failed `up` has added", async () => {
    edit({ workers: { wk: { count: 1 } }, addons: { broken } });
    await failUp(site, "up x --only");
    assert.deepEqual(await statusOf(site), { nodes, warnings: [failed, undeployed("add add-on broken")] });
    assert.deepEqual((await runCommand(site, 0, "reboot", "x", "xwk01")).rebooted, ["xwk01"]);
    edit({ addons: {} });
    await site.succeed("up x --only");
  });

  it("reports a failure that has left nothing in the state, until the next `up`", async () => {
    edit({ id: 51 });
    await failUp(site, "up x --only");
    edit({ id: 50 });
    assert.deepEqual((await statusOf(site)).warnings, [failed]);
    await site.succeed("up x --only", silent, true);
    assert.deepEqual(await statusOf(site), { nodes, warnings: [] });
  });

  async function previewedNodes(): Promise<unknown[]> {
    const tracker = new Tracker();
    await site.withEngine("x", (stack, options) =>
      stack.preview({ ...options, onEvent: (event) => tracker.take(event) }),
    );
    return [tracker.outputs?.absentNodes, tracker.outputs?.pendingNodes];
  }
  const vms = () => Object.values(site.world().parts.proxmox?.vms ?? {});
  const upOrSkip = async () => assert.ok((await site.run("up x --only", silent, { skipUpToDate: true })).ok);
  const withApi = (work: (api: ProxmoxApi) => Promise<unknown>) =>
    withLab(site, ({ env }) => work(new ProxmoxApi({ insecure: false }, env)));

  it("does not call a healthy node absent if its CD drive will be emptied", async () => {
    const { summary } = (await site.succeed("status shared")).shared ?? {};
    assert.ok(summary?.kind === "shared");
    const vm = vms().find(({ vmId }) => vmId === 50_021) ?? assert.fail();
    await withApi((api) => new VmDrives(api).boot(vm, summary.images.stable?.fileIds[vm.host] ?? ""));
    await site.pass(300);
    assert.deepEqual(await previewedNodes(), [undefined, ["xwk01"]]);
    await upOrSkip();
    await withApi(async (api) => assert.equal(await new VmDrives(api).read(vm), noImage));
  });

  it("loses the tag of `shutdown` after its hosts have started it, so that a crash can be repaired", async () => {
    await runCommand(site, 0, "shutdown", "--yes");
    await withApi((api) => Promise.all(vms().map((vm) => new VmControl(api).start(vm))));
    await site.pass(300);
    const tagged =
      "running VMs still have the tag of `shutdown` (xcp01, xwk01), so a crash would count as a shutdown; to remove it, run power-on x";
    assert.deepEqual(await statusOf(site), { nodes, warnings: [tagged] });
    await upOrSkip();
    assert.deepEqual(
      vms().map(({ config }) => config.tags.includes("orrery-shutdown")),
      [false, false],
    );
    await withLab(site, ({ env }) => stopVms(env, ["xwk01"]));
    await site.succeed("up x --only --refresh");
    assert.deepEqual(await statusOf(site), { nodes, warnings: [] });
  });
});
