import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { markErased } from "../../../../operations/backup/data/mark-erased.ts";
import {
  erasuresIn,
  forgetErasures,
  markPending,
  noteErasure,
} from "../../../../operations/backup/data/pending-erasures.ts";
import { erasureOn, isErasedBy, outlivesVm } from "../../../../operations/observed/storage/erased-claims.ts";
import { isLostClaim, readLostClaims } from "../../../../operations/observed/storage/lost-claims.ts";

describe("volumes on replaced disks", () => {
  const machine = {
    disks: [{ partitions: [{ mountpoint: "/var/lib/bulk" }] }],
    kubelet: {
      extraMounts: [
        { source: "/var/mnt/a", destination: "/var/moved" },
        { source: "/var/same", destination: "/var/same" },
      ],
    },
  };
  const documents = [{ machine }, { kind: "ExternalVolumeConfig", name: "share" }];
  const configuration = documents.map((each) => JSON.stringify(each)).join("\n---\n");
  const host = (path, type?) => ({ hostPath: { path, type } });
  const local = (path) => ({ local: { path } });
  const csi = (driver) => ({ csi: { driver } });

  const rows: [source: object, withAllDisks: boolean, withSystemDisk: boolean][] = [
    [host("/var/shop", "DirectoryOrCreate"), true, true],
    [host("/var/local-path/pvc-1_shop_files"), true, true],
    [host("/var/logbook"), true, true],
    [local("/var/same/a"), true, true],
    [local("/var/mnt/data"), true, false],
    [host("/var/lib/bulk/a"), true, false],
    [local("/var/moved"), true, false],
    [local("/dev/sdb"), true, false],
    [csi("local.csi.openebs.io"), true, false],
    [csi("zfs.csi.openebs.io"), true, false],
    [csi("topolvm.io"), true, false],
    [csi("linstor.csi.linbit.com"), false, false],
    [{ nfs: { server: "nas" } }, false, false],
    [local("/var/openebs/local/pvc-1"), false, false],
    [local("/dev/disk/by-path/ip-10.0.0.1:3260-iscsi"), false, false],
    [host("/var/mnt/share/a"), false, false],
    [host("/var/agent.sock", "Socket"), false, false],
    [host("/var/tty", "CharDevice"), false, false],
    [host("/dev/ttyUSB0"), false, false],
    [host("/run/containerd/containerd.sock"), false, false],
    [host("/var/run/agent.sock"), false, false],
    [host("/var/log/"), false, false],
  ];
  for (const [spec, ...expected] of rows) {
    it(`${JSON.stringify(spec)} is lost with all disks: ${expected[0]}, with the system disk: ${expected[1]}`, () => {
      const volume = { metadata: { name: "pvc-1" }, spec };
      assert.deepEqual(
        [false, true].map((keepsDisks) => isErasedBy({ keepsDisks, configuration }, volume)),
        expected,
      );
    });
  }

  it("can survive on a device of the host", () => {
    assert.deepEqual(
      [outlivesVm({}, ["serial device=socket"]), outlivesVm({}, ["usb host=1"]), outlivesVm({ usbs: [{ host: "1" }] })],
      [false, true, true],
    );
  });

  /** Returns a cluster with one PVC on node a. */
  function clusterWith(source: object, mark?: string) {
    const annotations = mark ? { "orrery/data-lost": mark } : {};
    const claim = { metadata: { name: "db", namespace: "shop", uid: "1", annotations }, spec: { volumeName: "pv" } };
    const matchExpressions = [{ key: "openebs.io/nodename", operator: "In", values: ["a"] }];
    const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions }] } };
    const objects = {
      persistentvolumeclaims: [claim],
      persistentvolumes: [{ metadata: { name: "pv" }, spec: { ...source, nodeAffinity } }],
      // It has registered again since the PVC was created.
      nodes: [{ metadata: { name: "a", creationTimestamp: "2030-01-01T00:00:00Z" } }],
    };
    const kubectl = async (verb, type, ...rest) => {
      if (verb === "patch")
        Object.assign(
          claim.metadata,
          JSON.parse(readFileSync(rest[rest.indexOf("--patch-file") + 1], "utf8")).metadata,
        );
      return objects[type] ? JSON.stringify({ items: objects[type] }) : "";
    };
    return { claim, kubectl, cluster: { nodes: [{ name: "a" }] } };
  }

  const states: [title: string, source: object, replaced: string, mark: string, expected: string][] = [
    ["an LVM volume gets a new PVC", csi("topolvm.io"), "a", "", "replaced"],
    ["a hostPath volume is filled in place", host("/var/shop"), "a", "", "filled"],
    ["a volume of another node is kept", csi("topolvm.io"), "b", "", "kept"],
    ["a later PVC with a copy of the annotation is kept", host("/var/shop"), "b", "0", "kept"],
  ];
  for (const [title, source, replaced, mark, expected] of states) {
    it(title, async () => {
      const { claim, cluster, kubectl } = clusterWith(source, mark);
      assert.deepEqual((await readLostClaims(cluster, kubectl)).lost, []);
      await markErased(replaced, { keepsDisks: false, configuration }, kubectl);
      const { lost } = await readLostClaims(cluster, kubectl);
      const step = (await isLostClaim(claim, cluster, kubectl)) ? "replaced" : "filled";
      assert.equal(lost.length > 0 ? step : "kept", expected);
    });
  }

  describe("after a restore of etcd", () => {
    const day = 24 * 3_600_000;
    const [lvm, folder] = [csi("topolvm.io"), host("/var/shop")];
    const lost =
      (ms = 0, node = "a") =>
      (file) =>
        noteErasure(file, node, false, ms);
    const wiped =
      (ms = 0) =>
      (file) =>
        noteErasure(file, "a", true, ms);
    const toolsWith = (kubectl) => ({
      talosctl: { machineConfiguration: async () => configuration },
      kubectl: async () => ({ kubectl }),
    });
    let files: string;
    beforeEach(() => {
      files = mkdtempSync(join(tmpdir(), "erasures-"));
    });
    afterEach(() => rmSync(files, { recursive: true }));

    for (const [title, source, steps, nowMs, isMarked, warnings] of [
      ["no erased node", folder, [], 0, false, 0],
      ["LVM on a lost VM", lvm, [lost()], day, true, 0],
      ["LVM on a wiped node", lvm, [wiped()], 0, false, 0],
      ["a folder on a wiped node", folder, [wiped()], 0, true, 0],
      ["LVM on a lost VM that was wiped later", lvm, [lost(), wiped(day)], day, true, 0],
      ["LVM on a wiped node whose VM was lost long ago", lvm, [lost(), wiped(day + 1)], day + 1, false, 0],
      ["another lost VM", folder, [lost(0, "b")], 0, false, 0],
      ["two lost VMs", folder, [lost(), lost(0, "b")], 0, true, 0],
      ["an old loss", folder, [lost()], day + 1, false, 1],
      ["a cluster that has run since", folder, [lost(), forgetErasures], 0, false, 0],
    ] as const) {
      it(`${isMarked ? "marks the PVC" : "marks nothing"} for ${title}`, async () => {
        const { claim, kubectl } = clusterWith(source);
        for (const step of steps) step(erasuresIn(files));
        const found = await markPending(erasuresIn(files), [{ name: "b" }, { name: "a" }], toolsWith(kubectl), nowMs);
        assert.deepEqual(["orrery/data-lost" in claim.metadata.annotations, found.length], [isMarked, warnings]);
      });
    }

    it("tries again after a failure, but not after a success", async () => {
      const { claim, cluster, kubectl } = clusterWith(folder);
      const mark = (client) => markPending(erasuresIn(files), cluster.nodes, toolsWith(client), 0);
      const refuse = () => Promise.reject(new Error("webhook is down"));
      lost()(erasuresIn(files));
      assert.match(String(await mark(refuse)), /disks of a: webhook is down/);
      assert.deepEqual([await mark(kubectl), await mark(refuse)], [[], []]);
      assert.deepEqual(claim.metadata.annotations, { "orrery/data-lost": "1" });
    });
  });
});

describe("the disks of a machine that is installed again", () => {
  const disk = (contents, more = {}) => ({ transport: "sata", contents, ...more });
  for (const [name, disks, keepsDisks] of [
    ["only empty disks", [disk([]), disk([])], false],
    ["Talos after a reset", [disk(["EFI", "BIOS", "BOOT", "META", "STATE"])], false],
    ["a boot stick", [disk([]), disk(["TALOS"], { isBootMedium: true })], false],
    ["a loop device", [disk([]), disk(["squashfs"], { transport: undefined })], false],
    ["a data disk", [disk([]), disk(["LVM"])], true],
    ["a user volume on the system disk", [disk(["META", "u-bulk"])], true],
    ["an unread disk", [disk([]), disk(undefined)], true],
    ["its /var on another disk", [disk([]), disk(["EPHEMERAL"])], undefined],
  ] as const) {
    it(`are judged with ${name}`, () => assert.equal(erasureOn(disks, "")?.keepsDisks, keepsDisks));
  }
});
