import assert from "node:assert/strict";
import { describeFix } from "../../../../../../src/model/decisions.ts";
import { StoredResources } from "../../../../../../src/model/stored-resources.ts";
import { deployedIn } from "../../../../../../src/program/read/deployed.ts";
import { agent, check } from "../../images/site.ts";

interface Changes {
  pool?: object;
  values?: object;
  addons?: object;
  cluster?: object;
}

const csi = { settings: { url: "https://pve.example.net", storageClasses: [{ name: "lvm", storage: "lvm" }] } };
const listed = { by: "node", devices: { xwk01: ["/dev/disk/by-id/scsi-0QEMU_QEMU_HARDDISK_drive-scsi2"] } };
const fromGit = {
  addons: { argocd: { settings: { repository: { url: "https://git.example.net/a.git", takesOver: true } } } },
  cluster: { delivery: "argocd" },
};

function planOf({ pool, values = {}, addons, cluster }: Changes, disks?: object) {
  const ceph = { settings: { blockPools: [{ name: "a", copies: 1 }], ...(disks && { disks }) }, values };
  const changes = {
    workers: { wk: { count: 1, dataDisksGiB: [100, 100], ...pool } },
    addons: { "rook-ceph": true, "rook-ceph-cluster": ceph, ...addons },
    ...cluster,
  };
  const extensions = [agent, "siderolabs/iscsi-tools", "siderolabs/util-linux-tools"];
  return check(changes, { extensions }, deployedIn(StoredResources.none));
}

function patch(kind: string, name: string, match?: string): Changes {
  const provisioning = { maxSize: "20GiB", ...(match && { diskSelector: { match } }) };
  return { pool: { patches: [{ apiVersion: "v1alpha1", kind, name, provisioning }] } };
}

const userVolume = (diskMatch: string): Changes => ({
  pool: { userVolumes: [{ name: "a", diskMatch, minSizeGiB: 10 }] },
});
const storage = (value: object): Changes => ({ values: { cephClusterSpec: { storage: value } } });
const longhorn = (values: object): Changes => ({ addons: { longhorn: { values } } });
const partitions = { machine: { disks: [{ device: "/dev/sdb", partitions: [{ mountpoint: "/var/mnt/a" }] }] } };

describe("Ceph without a selector", () => {
  const volume = /xwk01 has a volume/;
  for (const [title, changes, reason] of [
    ["a user volume", userVolume("!system_disk"), volume],
    ["a user volume in a patch", patch("UserVolumeConfig", "a", "!system_disk"), volume],
    ["a raw volume", patch("RawVolumeConfig", "a", "system_disk || disk.size > 50u * GiB"), volume],
    ["EPHEMERAL on a data disk", patch("VolumeConfig", "EPHEMERAL", "!system_disk"), volume],
    ["machine.disks", { pool: { patches: [partitions] } }, volume],
    ["a filter in its values", storage({ deviceFilter: "^sdc$" }), /storage.deviceFilter/],
    ["a metadata device", storage({ config: { metadataDevice: "sdb" } }), /storage.config.metadataDevice/],
    ["Longhorn's V2 engine", longhorn({ defaultSettings: { v2DataEngine: true } }), /longhorn can use disks/],
    ["storage of other software", { cluster: { provided: ["storage-class"] } }, /`provided` has a storage class/],
    ["a Ceph that it takes over", { cluster: { adopt: ["rook-ceph-cluster"] } }, /Ceph already runs/],
    ["proxmox-csi, if Git delivers Ceph", { ...fromGit, addons: { ...fromGit.addons, "proxmox-csi": csi } }, /Git can/],
  ] as const) {
    it(`takes no disk beside ${title}, and works with a list`, () => {
      const [problem = "", ...others] = planOf(changes).problems;
      assert.match(problem, /^addons.rook-ceph-cluster.settings.disks: is required, because /);
      assert.match(problem, reason);
      assert.deepEqual([others, planOf(changes, listed).problems], [[], []]);
    });
  }

  it("takes the data disks if nothing else can use them", () => {
    for (const changes of [
      { pool: { ...userVolume("system_disk").pool, ...patch("VolumeConfig", "EPHEMERAL").pool } },
      storage({ useAllDevices: false, config: { osdsPerDevice: "2" } }),
      longhorn({}),
      fromGit,
    ])
      assert.deepEqual(planOf(changes).problems, []);
  });

  it("is only suggested where it is accepted", () => {
    const fixOf = (changes: Changes) =>
      planOf({ ...changes, addons: { "proxmox-csi": csi } }, { by: "path", filter: "scsi" })
        .plan.decisions?.filter(({ risk }) => risk.startsWith("Ceph"))
        .map(({ fix }) => describeFix(fix))
        .join() ?? "";
    assert.match(fixOf({}), /^remove /);
    assert.match(fixOf(userVolume("!system_disk")), /^list only /);
  });
});
