/**
 * Plain `pulumi` with three control planes: repairs, an upgrade that loses a node, and a restore.
 * @nightly
 */
import assert from "node:assert/strict";
import { globSync } from "node:fs";
import { join } from "node:path";
import { ProxmoxApi } from "../../../src/proxmox/api.ts";
import { pause } from "../../../src/util/wait.ts";
import { stopVms } from "../../lab/support/outside-pulumi.ts";
import { addProgram } from "../../support/add-program.ts";
import { nightlyCluster } from "./support/nightly-sites.ts";
import { deployForSuite } from "./support/suite.ts";
import { within } from "./support/wait.ts";

const cluster = await nightlyCluster("plain-pulumi");
const [, newKubernetes] = cluster.driver.kubernetes;
const names = ["lunacp01", "lunacp02", "lunacp03"];
const up = "up --yes --stack luna";

const orrery = (line: string) => cluster.dataCenter.command(line);

async function succeed(line: string): Promise<void> {
  assert.ok((await cluster.dataCenter.pulumi(line)).ok, `pulumi ${line} has failed`);
}

async function fail(line: string): Promise<string> {
  const { ok, output } = await cluster.dataCenter.pulumi(line);
  assert.ok(!ok, `pulumi ${line} has succeeded`);
  return output;
}

async function cordoned(): Promise<string[]> {
  return Object.entries(await cluster.nodes()).flatMap(([name, { spec }]) => (spec.unschedulable ? name : []));
}

/** Runs a pod on each node, with a budget that allows no eviction. */
async function holdDrains(): Promise<void> {
  const containers = [{ name: "hold", image: "registry.k8s.io/pause:3.10" }];
  const deployments = names.map((name) => {
    const labels = { app: "hold", name };
    const template = { metadata: { labels }, spec: { nodeSelector: { "kubernetes.io/hostname": name }, containers } };
    const spec = { selector: { matchLabels: labels }, template };
    return { apiVersion: "apps/v1", kind: "Deployment", metadata: { name }, spec };
  });
  await cluster.create(deployments);
  await cluster.kubectl("wait", "--for=condition=Available", "deployments", "--all");
  await cluster.kubectl("create", "poddisruptionbudget", "hold", "--selector=app=hold", "--min-available=3");
}

/** Another extension needs another installer of the same Talos version. */
async function raiseRelease(): Promise<void> {
  const extensions = ["qemu-guest-agent", "iscsi-tools"].map((name) => ({ name: `siderolabs/${name}` }));
  cluster.editRelease((release) => Object.assign(release, { extensions, kubernetes: newKubernetes }));
  await succeed("up --yes --skip-preview --stack shared");
}

async function startVm(name: string): Promise<void> {
  const api = new ProxmoxApi({ insecure: false }, cluster.dataCenter.env);
  const vms = await api.call<{ name: string; node: string; vmid: number }[]>("GET", "/cluster/resources?type=vm");
  const { node, vmid } = vms.find((vm) => vm.name === name) ?? assert.fail(`there is no VM ${name}`);
  await api.call("POST", `/nodes/${node}/qemu/${vmid}/status/start`);
}

describe("the Pulumi CLI on real Talos", () => {
  deployForSuite(cluster, [], async () => {
    addProgram(cluster.site.folder);
    for (const stack of ["shared", "luna"]) {
      await succeed(`stack init ${stack}`);
      await succeed(`up --yes --stack ${stack}`);
    }
  });

  it("creates three control planes, which then have no changes", async () => {
    await cluster.assertComplete();
    assert.deepEqual(await cluster.members(), names);
    await succeed("preview --expect-no-changes --stack luna");
    await cluster.createSecret("before");
  });

  it("repairs nodes in an up, and not in a refresh or a refused destroy", async () => {
    // Interrupted runs leave these states: lunacp02 must be uncordoned, and lunacp03 rebooted.
    for (const name of ["lunacp02", "lunacp03"]) {
      await cluster.kubectl("annotate", "--overwrite", "node", name, "orrery/maintenance=true");
      await cluster.kubectl("cordon", name);
    }
    await cluster.talosctl("lunacp03", "etcd", "leave");
    const before = await cluster.boots();
    await succeed("refresh --yes --skip-preview --run-program --stack luna");
    assert.match(await fail("destroy --yes --skip-preview --run-program --stack luna"), /protect/);
    assert.deepEqual(await cluster.boots(), before);
    assert.deepEqual(await cordoned(), ["lunacp02", "lunacp03"]);
    assert.deepEqual(await cluster.members(), ["lunacp01", "lunacp02"]);
    await succeed(up);
    await cluster.assertComplete();
  });

  it("refuses a reboot during a drain, and keeps the quorum if another control plane stops", async () => {
    await holdDrains();
    const before = await cluster.boots();
    cluster.setHealthTimeout(120);
    await raiseRelease();
    let hasEnded = false;
    const upgrade = cluster.dataCenter.pulumi(up).finally(() => {
      hasEnded = true;
    });
    let drained: string | undefined;
    while (!drained) {
      assert.ok(!hasEnded, "the upgrade has ended before a drain");
      await pause(3);
      [drained] = await cordoned();
    }

    const held = (await cluster.kubectl("get", "pods", "-l", `name=${drained}`, "-o", "name")).trim();
    // The test itself needs the VIP.
    const holder = await cluster.holderOfVip();
    const stopped = names.find((name) => name !== drained && name !== holder) ?? "";
    const { error, rebooted } = await orrery(`reboot luna ${stopped}`);
    assert.match(error, /another run is changing the nodes of cluster luna \(up on /);
    assert.deepEqual(rebooted, []);
    assert.deepEqual(await cluster.boots(), before);

    await stopVms(cluster.dataCenter.env, [stopped]);
    await within(60, () =>
      cluster.bootOf(stopped).then(
        () => [`${stopped} still runs`],
        () => [],
      ),
    );
    await cluster.kubectl("delete", "poddisruptionbudget", "hold");
    const { ok, output } = await upgrade;
    assert.equal(await cluster.bootOf(drained), before[names.indexOf(drained)]);
    assert.ok(!ok);
    assert.match(output, new RegExp(`${drained} was not changed.*${stopped}`));
    // The drain itself has finished.
    assert.equal(await cluster.kubectl("get", held, "--ignore-not-found"), "");
    // Only a quorum accepts a write.
    await cluster.createSecret("during");

    await startVm(stopped);
    await within(300, () => cluster.assertComplete());
  });

  it("upgrades Talos and Kubernetes, and then has no changes", async () => {
    cluster.setHealthTimeout();
    await raiseRelease();
    await succeed(up);
    await cluster.assertComplete();
    const configuration = await cluster.talosctl("lunacp01", "get", "machineconfig", "v1alpha1", "-o", "yaml");
    const [schematic = "?"] = configuration.match(/(?<=installer\/)\w{64}/) ?? [];
    assert.deepEqual(await cluster.nodesWith(schematic, "get", "extensions"), names);
    const kubelets = Object.values(await cluster.nodes()).map(({ status }) => status.nodeInfo.kubeletVersion);
    const pods = ["-A", "-l", "tier=control-plane", "-o", "jsonpath={..spec..image}"];
    const versions = (await cluster.kubectl("get", "pods", ...pods)).split(" ").map((image) => image.split(":").at(-1));
    assert.deepEqual([...kubelets, ...versions], Array(12).fill(`v${newKubernetes}`));
    await succeed("preview --expect-no-changes --stack luna");
  });

  it("restores the snapshot from before the upgrade after the loss of all control planes", async () => {
    const { folder } = cluster.site;
    // Snapshots of a continued upgrade have longer names.
    const [first] = globSync(".orrery/**/*.db.enc", { cwd: folder }).sort((a, b) => a.length - b.length);
    assert.ok(first, "the upgrade has saved no snapshot");
    const snapshot = join(folder, first);
    await cluster.createSecret("after");
    await stopVms(cluster.dataCenter.env, names, "delete");
    await succeed("refresh --yes --stack luna");
    assert.match(await fail(up), /has lost its data/);
    assert.equal((await orrery(`restore luna --from ${snapshot}`)).error, undefined);
    await succeed(up);
    await cluster.assertComplete();
    assert.deepEqual(await cluster.secrets(), ["before"]);
  });
});
