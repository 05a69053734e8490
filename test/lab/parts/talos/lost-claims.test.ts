import assert from "node:assert/strict";
import type { AddonPlan } from "../../../../catalogue/addon.ts";
import { chartSources } from "../../../../lab/kubernetes/charts.ts";
import { volumeFiles } from "../../../../lab/kubernetes/volsync.ts";
import { readLostCauses } from "../../../../operations/backup/data/lost-causes.ts";
import type { BackupItem } from "../../../../operations/backup/data/types.ts";
import { ClusterTools, type RunningCluster } from "../../../../operations/clients/cluster-tools.ts";
import { installByHand } from "../../support/other-tools.ts";
import { openRig, type Rig } from "./operations-rig.ts";

describe("PVCs whose copies are gone", () => {
  const namespace = "default";
  const gone = /^failed PersistentVolumeClaim default\/data: its only copy was on node21, and the files are gone; /;
  let rig: Rig;
  beforeEach(async () => {
    rig = await openRig("v1.13.9", [11, 21, 22]);
  });
  afterEach(() => rig.close());

  async function causes(items: BackupItem[] = [], cluster: RunningCluster = rig.options.cluster): Promise<string> {
    const found = await new ClusterTools(rig.options.cluster).use(async (tools) =>
      readLostCauses(cluster, (await tools.kubectl()).kubectl, { cluster: "luna", items }),
    );
    return found.map(({ state, object, reason, next }) => `${state} ${object}: ${reason}; ${next}`).join("\n");
  }

  /** Returns the name of its volume, which is on node21. */
  async function claim(name = "data", path = "/var/openebs/local"): Promise<string> {
    const api = rig.kubernetes();
    const annotations = { "cas.openebs.io/config": JSON.stringify([{ name: "BasePath", value: path }]) };
    const storage = { metadata: { name, annotations }, provisioner: "openebs.io/local" };
    api.apply({ apiVersion: "storage.k8s.io/v1", kind: "StorageClass", ...storage });
    const spec = { storageClassName: name };
    api.apply({ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name, namespace }, spec });
    assert.equal(await causes(), "");
    return api.get("v1", "PersistentVolumeClaim", name, namespace)?.spec.volumeName;
  }

  function emptyDisk(node: string): void {
    rig.machineOf(node).systemFiles = undefined;
    rig.lab.world.touch();
  }

  it("lose their files in the lab, and are named with the next step", async () => {
    const volume = await claim();
    volumeFiles(rig.lab.world)[volume] = { a: "text" };
    emptyDisk("node21");
    assert.match(await causes(), gone);
    assert.equal(volumeFiles(rig.lab.world)[volume], undefined);
    assert.match(await causes(), /backup does not cover it: run `kubectl delete pvc data --namespace default/);
    const item: BackupItem = { kind: "volume", namespace, name: "data" };
    assert.match(await causes([item]), /restore luna --volume default\/data --at latest/);
  });

  it("get no restore while another instance has the data", async () => {
    const items: BackupItem[] = [{ kind: "openbao", namespace, name: "bao" }];
    const [first] = [await claim("data-bao-0"), await claim("data-bao-1")];
    delete rig.machineOf("node21").systemFiles?.[`/var/openebs/local/${first}`];
    assert.match(
      await causes(items),
      /^[^\n]*data-bao-0: .*; restore nothing, because another instance of bao [^\n]*$/,
    );
    emptyDisk("node21");
    assert.equal((await causes(items)).match(/restore luna --openbao --at latest/g)?.length, 2);
  });

  it("get a restore if only the WAL of a database is left", async () => {
    const api = rig.kubernetes();
    const [data] = [await claim("db-1"), await claim("db-1-wal")];
    const ownerReferences = [{ apiVersion: "postgresql.cnpg.io/v1", kind: "Cluster", name: "db", uid: "1" }];
    for (const [name, role] of Object.entries({ "db-1": "PG_DATA", "db-1-wal": "PG_WAL" })) {
      const { metadata } = api.get("v1", "PersistentVolumeClaim", name, namespace) ?? assert.fail();
      Object.assign(metadata, { ownerReferences, labels: { "cnpg.io/pvcRole": role } });
    }
    delete rig.machineOf("node21").systemFiles?.[`/var/openebs/local/${data}`];
    assert.match(await causes([{ kind: "database", namespace, name: "db" }]), /restore luna --database default\/db /);
  });

  it("do not include a folder with a space in its name", async () => {
    const volume = await claim();
    const path = `/var/openebs/local/${volume} photos`;
    Object.assign(rig.kubernetes().get("v1", "PersistentVolume", volume)?.spec.local ?? assert.fail(), { path });
    Object.assign(rig.machineOf("node21").systemFiles ?? assert.fail(), { [path]: volume });
    assert.equal(await causes(), "");
  });

  it("are unknown if their node does not show its folders", async () => {
    await claim();
    emptyDisk("node21");
    rig.machineOf("node21").apiFault = "refused";
    assert.match(await causes(), /^unknown Node node21: cannot check [^\n]*$/);
  });

  it("do not include those of a node that is down, until it has left the cluster", async () => {
    await claim();
    rig.lab.talos.power.powerOff(rig.machineOf("node21").hardware.key);
    await rig.lab.world.clock.sleep(120_000);
    const { cluster } = rig.options;
    const without = { ...cluster, nodes: cluster.nodes.filter(({ name }) => name !== "node21") };
    assert.deepEqual([await causes(), await causes([], without)], ["", ""]);
    await new ClusterTools(cluster).use(async (tools) => (await tools.kubectl()).kubectl("delete", "node", "node21"));
    assert.equal(await causes(), "");
    assert.match(await causes([], without), /on node21, which the cluster no longer has/);
  });

  it("do not include those of a user volume that is not mounted", async () => {
    const { hardware } = rig.machineOf("node21");
    hardware.disks.push({ name: "sdb", sizeGiB: 200 }, { name: "sdc", sizeGiB: 1 });
    const provisioning = { diskSelector: { match: "!system_disk" }, minSize: "10GiB" };
    const document = { apiVersion: "v1alpha1", kind: "UserVolumeConfig", name: "bulk", provisioning };
    rig.installedWith("node21", `---\n${JSON.stringify(document)}\n`);
    await claim("data", "/var/mnt/bulk");
    hardware.disks.splice(1, 1);
    assert.equal(await causes(), "");
    hardware.disks.push({ name: "sdd", sizeGiB: 200 });
    rig.machineOf("node21").dataFiles = undefined;
    assert.match(await causes(), gone);
  });

  it("include a detached volume of Longhorn, once its last replica is gone", async () => {
    const api = rig.kubernetes();
    const cilium = { chart: { repository: "https://helm.cilium.io", name: "cilium", version: "1.18.4" }, values: {} };
    installByHand(api, cilium as unknown as AddonPlan, { release: "cilium", namespace: "kube-system" });
    const values = { persistence: { defaultClassReplicaCount: 2 } };
    const addon = { ...chartSources().find(({ chart }) => chart?.name === "longhorn"), values } as unknown as AddonPlan;
    installByHand(api, addon, { release: "longhorn", namespace: "storage" });
    const spec = { storageClassName: "longhorn" };
    api.apply({ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name: "data", namespace }, spec });
    for (let round = 0; round < 3; round += 1) {
      await rig.lab.world.clock.sleep(120_000);
      assert.equal(await causes(), "");
    }
    emptyDisk("node21");
    assert.equal(await causes(), "");
    emptyDisk("node22");
    assert.match(await causes(), /default\/data: all its copies were on node21, node22, and the files are gone/);
  });
});
