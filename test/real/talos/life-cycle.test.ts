/** The shortest test of `up`, an upgrade and `destroy`. */
import assert from "node:assert/strict";
import { ProxmoxApi } from "../../../machines/proxmox/api.ts";
import { deployForSuite, realCluster, smallCluster } from "./support/suite.ts";
import { within } from "./support/wait.ts";

const cluster = await realCluster(smallCluster);
const itWithReboot = cluster.driver.canReboot ? it : it.skip;
const [oldKubernetes, newKubernetes] = cluster.driver.kubernetes;
const names = ["lunacp01", "lunawk01"];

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
  deployForSuite(cluster);

  it("has both nodes after the first up, and no further changes", async () => {
    await cluster.assertComplete();
    await assertKubernetes(oldKubernetes);
    await assertNoChanges();
    await cluster.createSecret("before");
  });

  itWithReboot("installs another system on both nodes", async () => {
    const before = await cluster.boots();
    cluster.editRelease((release) => release.extensions.push({ name: "siderolabs/iscsi-tools" }));
    await cluster.succeed("up luna");
    const [schematic = "?"] = (await cluster.configurationOf("lunacp01")).match(/(?<=installer\/)\w{64}/) ?? [];
    assert.deepEqual(await cluster.nodesWith(schematic, "get", "extensions"), names);
    assert.deepEqual(
      (await cluster.boots()).filter((id) => before.includes(id)),
      [],
    );
    await cluster.assertComplete();
  });

  it("upgrades Kubernetes without a reboot, keeps its data, and has no further changes", async () => {
    const before = await cluster.boots();
    cluster.editRelease((release) => Object.assign(release, { kubernetes: newKubernetes }));
    await cluster.succeed("up luna");
    await cluster.assertComplete();
    await assertKubernetes(newKubernetes);
    assert.deepEqual(await cluster.boots(), before);
    assert.deepEqual(await cluster.secrets(), ["before"]);
    await assertNoChanges();
  });

  it("has no VMs and no running nodes after destroy", async () => {
    assert.deepEqual(await vms(), names);
    await cluster.succeed("destroy --yes");
    assert.deepEqual(await vms(), []);
    for (const name of names) await within(60, () => assert.rejects(cluster.bootOf(name)));
  });
});
