import assert from "node:assert/strict";
import { possibleOsds, readOsds } from "../../../../src/operations/observed/storage/osd-disks.ts";
import { possibleReplicas, readReplicasOn } from "../../../../src/operations/observed/storage/replica-disks.ts";

/** Without formats, Talos has not probed the disk. */
const disk = (dev_path: string, formats?: string[], more = {}) => ({
  ...{ dev_path, contents: formats, volumes: (formats ?? []).map((format) => ({ format })) },
  ...more,
});
const kubectlWith = (objects: Record<string, object[]>) => async (_: string, type: string) =>
  JSON.stringify({ items: objects[type] ?? assert.fail(`forbidden: ${type}`) });

describe("an OSD on the disk /dev/sdb", () => {
  const raw = { format: "bluestore", path: "/dev/sdb" };
  const logical = { format: "lvm2-pv", path: "/dev/group/osd" };
  const [labeled, physical] = [disk("/dev/sdc", ["bluestore"]), disk("/dev/sdc", ["lvm2-pv"])];
  const mapped = disk("/dev/dm-0", [], { symlinks: ["/dev/disk/by-id/x", logical.path], secondary_disks: ["sdc"] });
  const rows: [
    situation: string,
    formats: string[] | undefined,
    osd: object,
    staying: object[],
    isPossible: boolean,
  ][] = [
    [
      "the only other label is on a volume that Ceph provides",
      [],
      { ...raw, path: "" },
      [disk("/dev/rbd0", ["bluestore"])],
      true,
    ],
    ["Talos has not probed it, and the OSD names it", undefined, raw, [labeled], true],
    [
      "Talos has not probed it, and the OSD has a metadata device",
      undefined,
      { ...raw, path: "", canSpanDisks: true },
      [labeled],
      true,
    ],
    ["only udev has seen a format on it, and the OSD names it", ["an unknown file system"], raw, [labeled], true],
    ["it has a file system, and the OSD's path is from an earlier boot", ["xfs"], raw, [labeled], false],
    ["the OSD's logical volume is on another disk", ["lvm2-pv"], logical, [physical, mapped], false],
  ];
  for (const [situation, formats, osd, staying, isPossible] of rows) {
    it(`is ${isPossible ? "possible" : "ruled out"} if ${situation}`, () =>
      assert.equal(possibleOsds(disk("/dev/sdb", formats), [osd], staying).length, Number(isPossible)));
  }

  it("is read without the CephCluster unless it is a logical volume", async () => {
    const deployment = (spec: object) => ({ metadata: { name: "osd" }, spec: { template: { spec } } });
    const spans = async (objects: Record<string, object[]>) =>
      (await readOsds(kubectlWith(objects))).map(({ canSpanDisks }) => canSpanDisks);
    assert.deepEqual(await spans({ deployments: [deployment({ containers: [{}] })] }), [false]);
    const encrypted = deployment({
      nodeSelector: { host: "wk" },
      initContainers: [{ env: [{ name: "ROOK_CV_MODE", value: "lvm" }] }],
    });
    const storage = { nodes: [{ name: "wk", config: { encryptedDevice: "true" } }] };
    assert.deepEqual(await spans({ deployments: [encrypted], "cephclusters.ceph.rook.io": [{ spec: { storage } }] }), [
      false,
    ]);
  });
});

describe("a Longhorn replica on the disk /dev/sdb", () => {
  const link = "/dev/disk/by-id/scsi-0QEMU_drive-scsi1";
  const rows: [situation: string, replica: object, isPossible: boolean, formats?: string[]][] = [
    ["it is on a partition of it", { path: "/dev/sdb1", isDevice: true }, true],
    ["it is on the tenth partition", { path: "/dev/sdb10", isDevice: true }, true],
    ["a link names the partition", { path: `${link}-part1`, isDevice: true }, true],
    ["a link names the whole disk", { path: link, isDevice: true }, true],
    ["it is on a partition of another disk", { path: "/dev/sdc1", isDevice: true }, false],
    ["its folder is not mounted, and Talos has not probed the disk", { path: "/var/mnt/old" }, true],
    ["its folder is on one of the other disks", { path: "/var/mnt/b" }, false, ["xfs"]],
  ];
  for (const [situation, replica, isPossible, formats] of rows) {
    it(`is ${isPossible ? "possible" : "ruled out"} if ${situation}`, () => {
      const sdb = disk("/dev/sdb", formats, { symlinks: [link] });
      const found = possibleReplicas(sdb, [{ isFound: true, ...replica }], ["/var/mnt/a", "/var/mnt/b"]);
      assert.equal(found.length, Number(isPossible));
    });
  }

  it("counts as not found if Longhorn has no status for its node", async () => {
    const replicas = [{ metadata: {}, spec: { nodeID: "wk" } }];
    for (const nodes of [[], [{ metadata: { name: "wk" } }]]) {
      const kubectl = kubectlWith({ "replicas.longhorn.io": replicas, "nodes.longhorn.io": nodes });
      assert.equal((await readReplicasOn(kubectl, "wk"))[0].isFound, false);
    }
  });
});
