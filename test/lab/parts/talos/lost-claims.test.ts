import assert from "node:assert/strict";
import type { AddonPlan } from "../../../../src/addons/addon.ts";
import { readLostCauses } from "../../../../src/features/backups/operations/data/lost-causes.ts";
import { isLostClaim } from "../../../../src/features/backups/operations/data/lost-claims.ts";
import type { BackupItem } from "../../../../src/features/backups/operations/data/types.ts";
import { listFolder } from "../../../../src/features/backups/operations/volume-folders.ts";
import { volumeFiles } from "../../../../src/lab/kubernetes/volsync.ts";
import type { RunningCluster } from "../../../../src/operations/clients/cluster-description.ts";
import { LiveCluster } from "../../../../src/operations/clients/live-cluster.ts";
import type { ClaimObject } from "../../../../src/operations/clients/objects.ts";
import { readVolumeCauses } from "../../../../src/operations/observed/platform/volume-causes.ts";
import { installByHand, unplannedAddon } from "../../support/other-tools.ts";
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
    const { kubectl } = new LiveCluster(rig.options.cluster);
    const found = await readLostCauses(cluster, kubectl, { cluster: "luna", items });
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
    await new LiveCluster(cluster).kubectl("delete", "node", "node21");
    assert.equal(await causes(), "");
    assert.match(await causes([], without), /on node21, which the cluster no longer has/);
  });

  describe("on a user volume", () => {
    const kept =
      /^failed PersistentVolumeClaim default\/data: nothing is mounted at \/var\/mnt\/bulk on node21, so its files can still be on a disk; keep the PVC[^\n]*$/;
    const volume = (name: string): string => {
      const provisioning = { diskSelector: { match: "!system_disk" }, minSize: "10GiB", maxSize: "50GiB" };
      return `---\n${JSON.stringify({ apiVersion: "v1alpha1", kind: "UserVolumeConfig", name, provisioning })}\n`;
    };
    const reasons = async () => (await readVolumeCauses(rig.options.cluster, ["node21"])).map(({ reason }) => reason);
    let name: string;
    beforeEach(async () => {
      rig.machineOf("node21").hardware.disks.push({ name: "sdb", sizeGiB: 200 }, { name: "sdc", sizeGiB: 1 });
      rig.installedWith("node21", volume("archive") + volume("bulk"));
      name = await claim("data", "/var/mnt/bulk");
    });

    it("are kept while its disk is missing, and lost on an empty one", async () => {
      const { hardware } = rig.machineOf("node21");
      hardware.disks.splice(1, 1);
      assert.match(await causes(), kept);
      hardware.disks.push({ name: "sdd", sizeGiB: 200 });
      rig.machineOf("node21").dataFiles = undefined;
      assert.match(await causes(), gone);
    });

    it("are kept, and get no restore, while Talos cannot mount a volume that it calls ready", async () => {
      const machine = rig.machineOf("node21");
      const data = rig.kubernetes().get("v1", "PersistentVolumeClaim", "data", namespace) as ClaimObject;
      const isLost = () => isLostClaim(data, rig.options.cluster, new LiveCluster(rig.options.cluster).kubectl);
      machine.mountFaults = { "u-archive": "error repairing: exit status 2" };
      const error = 'is not mounted: failed to mount "u-archive": error repairing: exit status 2';
      assert.deepEqual(await reasons(), [`its user volume archive ${error}`, `its user volume bulk ${error}`]);
      assert.match(await causes([{ kind: "volume", namespace, name: "data" }]), kept);
      await assert.rejects(isLost(), /cannot restore PVC default\/data: nothing is mounted at/);
      machine.mountFaults = undefined;
      assert.deepEqual([await reasons(), await causes(), await isLost()], [[], "", false]);
    });

    it("are kept if the PersistentVolume is the mount point itself", async () => {
      const { local } = rig.kubernetes().get("v1", "PersistentVolume", name)?.spec ?? assert.fail();
      local.path = "/var/mnt/bulk";
      rig.machineOf("node21").mountFaults = { "u-bulk": "structure needs cleaning" };
      assert.match(await causes(), kept);
    });

    it("are kept after it has left the configuration, until its disk is gone", async () => {
      const [{ api }, machine] = [rig.lab.talos, rig.machineOf("node21")];
      api.patch(machine, api.activeConfiguration(machine)?.replace(volume("bulk"), "") ?? "");
      assert.match(await causes(), kept);
      rig.machineOf("node21").hardware.disks.splice(1, 1);
      assert.match(await causes(), gone);
    });
  });

  it("do not include the neighbors of a folder that is deleted during the listing", async () => {
    const path = "/var/openebs/local";
    const vanished = new Error(`error reading file ${path}/pvc-2: lstat ${path}/pvc-2: no such file or directory`);
    const list = (failures: number): Promise<string[]> => {
      let calls = 0;
      const call = async () => (calls++ < failures ? Promise.reject(vanished) : { stdout: ".\npvc-1" });
      return listFolder({ name: "node21", address: "10.0.0.21" }, path, { call } as never);
    };
    assert.deepEqual(await list(1), [".", "pvc-1"]);
    await assert.rejects(list(9), vanished);
  });

  it("include a detached volume of Longhorn, once its last replica is gone", async () => {
    const api = rig.kubernetes();
    const cilium = { chart: { repository: "https://helm.cilium.io", name: "cilium", version: "1.18.4" }, values: {} };
    installByHand(api, cilium as unknown as AddonPlan, { release: "cilium", namespace: "kube-system" });
    const values = { persistence: { defaultClassReplicaCount: 2 } };
    installByHand(api, unplannedAddon("longhorn", values), { release: "longhorn", namespace: "storage" });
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
