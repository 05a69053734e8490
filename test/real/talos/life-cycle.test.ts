/** The shortest test of `up`, an upgrade and `destroy`. Plain `pulumi` creates and upgrades the cluster. */
import assert from "node:assert/strict";
import { killEngines } from "../../../lab/world/kill-engines.ts";
import { ProxmoxApi } from "../../../machines/proxmox/api.ts";
import { pause } from "../../../machines/wait.ts";
import { addProgram } from "../../support/add-program.ts";
import { deployForSuite, realCluster, smallCluster } from "./support/suite.ts";
import { within } from "./support/wait.ts";

const cluster = await realCluster(smallCluster);
const itWithReboot = cluster.driver.canReboot ? it : it.skip;
const [oldKubernetes, newKubernetes] = cluster.driver.kubernetes;
const names = ["lunacp01", "lunawk01"];
const up = "up --yes --stack luna";

async function succeed(line: string): Promise<string> {
  const { ok, output } = await cluster.dataCenter.pulumi(line);
  assert.ok(ok, `pulumi ${line} has failed`);
  return output;
}

async function publish(change: Parameters<typeof cluster.editRelease>[0]): Promise<void> {
  cluster.editRelease(change);
  await succeed("up --yes --skip-preview --stack shared");
}

async function assertExcludeIsRefused(): Promise<void> {
  const before = await cluster.boots();
  const { ok, output } = await cluster.dataCenter.pulumi(`${up} --exclude **::lunawk01`);
  assert.ok(!ok, "a partial upgrade has succeeded");
  assert.match(output, /leaves out lunawk01; .*rollout\.canaries/);
  assert.deepEqual(await cluster.boots(), before);
}

/** Kills the engine when the upgrade has reached the worker. */
async function killUpgrade(): Promise<void> {
  let hasEnded = false;
  const upgrade = cluster.dataCenter.pulumi(up).finally(() => {
    hasEnded = true;
  });
  // Kubernetes does not answer while the control plane node reboots.
  while (!(await cluster.nodes().catch(() => undefined))?.lunawk01?.spec.unschedulable) {
    assert.ok(!hasEnded, "the upgrade has ended before the drain of the worker");
    await pause(1);
  }
  assert.ok(killEngines());
  assert.ok(!(await upgrade).ok);
}

/** Asserts the version of both kubelets, and of the three pods of the control plane. */
function assertKubernetes(version: string): Promise<void> {
  return within(120, async () => {
    const kubelets = Object.values(await cluster.nodes()).map(({ status }) => status.nodeInfo.kubeletVersion);
    const path = "jsonpath={..spec..image}";
    const images = await cluster.kubectl("get", "pods", "-A", "-l", "tier=control-plane", "-o", path);
    const pods = images.split(" ").map((image) => image.split(":").at(-1));
    assert.deepEqual([...kubelets, ...pods], Array(5).fill(`v${version}`));
  });
}

async function assertNoChanges(): Promise<void> {
  const { result, changes } = await cluster.succeed("preview luna --only --refresh");
  assert.deepEqual({ result, changes }, { result: "unchanged", changes: [] });
}

async function vms(): Promise<string[]> {
  const api = new ProxmoxApi({ insecure: false }, cluster.dataCenter.env);
  return (await api.call<{ name: string }[]>("GET", "/cluster/resources?type=vm")).map(({ name }) => name).sort();
}

describe("the life cycle of a cluster on real Talos", () => {
  deployForSuite(cluster, [], async () => {
    addProgram(cluster.site.folder);
    for (const stack of ["shared", "luna"]) {
      await succeed(`stack init ${stack}`);
      await succeed(`up --yes --stack ${stack}`);
    }
  });

  it("has both nodes after the first up, and no further changes", async () => {
    await cluster.assertComplete();
    await assertKubernetes(oldKubernetes);
    await assertNoChanges();
    await cluster.createSecret("before");
  });

  itWithReboot(
    "refuses to exclude a node from an upgrade of Talos, and resumes the whole one after a kill",
    async () => {
      const before = await cluster.boots();
      await publish((release) => release.extensions.push({ name: "siderolabs/iscsi-tools" }));
      await assertExcludeIsRefused();
      await killUpgrade();
      const upgraded = await cluster.bootOf("lunacp01");
      await succeed("cancel --yes --stack luna");
      assert.match(await succeed(up), /luna-upgrade updated/);
      assert.equal(await cluster.bootOf("lunacp01"), upgraded, "the control plane node has rebooted twice");
      const [schematic = "?"] = (await cluster.configurationOf("lunacp01")).match(/(?<=installer\/)\w{64}/) ?? [];
      assert.deepEqual(await cluster.nodesWith(schematic, "get", "extensions"), names);
      assert.deepEqual(
        (await cluster.boots()).filter((id) => before.includes(id)),
        [],
      );
      await cluster.assertComplete();
    },
  );

  it("upgrades Kubernetes without a reboot, keeps its data, and has no further changes", async () => {
    const before = await cluster.boots();
    await publish((release) => Object.assign(release, { kubernetes: newKubernetes }));
    const diff = await succeed("preview --diff --stack luna");
    assert.match(diff, new RegExp(`kubernetes *: "${oldKubernetes}" => "${newKubernetes}"`));
    await assertExcludeIsRefused();
    assert.match(await succeed(up), /luna-upgrade updated/);
    await cluster.assertComplete();
    await assertKubernetes(newKubernetes);
    assert.deepEqual(await cluster.boots(), before);
    assert.deepEqual(await cluster.secrets(), ["before"]);
    await succeed("preview --expect-no-changes --stack luna");
    await assertNoChanges();
  });

  it("has no VMs and no running nodes after destroy", async () => {
    assert.deepEqual(await vms(), names);
    await cluster.succeed("destroy --yes");
    assert.deepEqual(await vms(), []);
    for (const name of names) await within(60, () => assert.rejects(cluster.bootOf(name)));
  });
});
