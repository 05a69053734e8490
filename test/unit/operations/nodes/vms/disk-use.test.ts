import assert from "node:assert/strict";
import { StoredResources } from "../../../../../src/model/stored-resources.ts";
import { preflightGuardsOf } from "../../../../../src/operations/hooks/guard-hooks.ts";
import { observeDiskUse } from "../../../../../src/operations/nodes/vms/disk-use.ts";
import { vmHooks } from "../../../../../src/operations/nodes/vms/update-hooks.ts";
import { toolReplies } from "../../../../support/guards.ts";
import { runMocked } from "../../../../support/mocks.ts";
import { vmGates } from "../../../../support/vm-gates.ts";

describe("a data disk that leaves its VM", () => {
  const replies = toolReplies();
  const lines = (specs: object[]) => specs.map((spec) => JSON.stringify({ metadata: { id: "x" }, spec })).join("\n");
  const pathOf = (index: number) => `/dev/sd${"bcd"[index]}`;
  const logical = { dev_path: "/dev/dm-0", symlinks: ["/dev/mapper/ceph--a-osd--block--b"], secondary_disks: ["sdc"] };
  const onLogical = { ROOK_CV_MODE: "lvm", ROOK_BLOCK_PATH: "/dev/ceph-a/osd-block-b" };
  /** @param formats of scsi1, scsi2, ... */
  function setDisks(formats: string[], bus = "/pci0000:00/virtio2/host2/target2:0:0/2:0:0") {
    const disks = formats.map((_, index) => ({ dev_path: pathOf(index), bus_path: `${bus}:${index + 1}` }));
    replies.clear();
    replies.set(diskList, lines([...disks, logical]));
    replies.set(/discoveredvolumes/, lines(formats.map((name, index) => ({ dev_path: pathOf(index), name }))));
    replies.set(/blockdevices/, "");
    replies.set(volumeList, "");
    replies.set(replicaList, []);
  }
  const diskList = /get disks/;
  const volumeList = /volumestatus/;
  const replicaList = /get replicas.longhorn.io/;
  const setStorage = (storage: object) => replies.set(/get cephclusters/, [{ spec: { storage } }]);
  const encrypted = { config: { encryptedDevice: "true" } };
  function osd(id: number, variables: Record<string, string> = {}, node = "wk") {
    const env = Object.entries(variables).map(([name, value]) => ({ name, value }));
    const spec = { nodeSelector: { "kubernetes.io/hostname": node }, containers: [{ env }] };
    return { metadata: { name: `rook-ceph-osd-${id}` }, spec: { replicas: 0, template: { spec } } };
  }
  const setOsds = (reply: unknown) => replies.set(/get deployments .*app=rook-ceph-osd/, reply);
  const stateWith = (more = {}) =>
    ({
      nodes: new Map([
        ["cp", { address: "10.0.0.11" }],
        ["wk", { address: "10.0.0.21", role: "worker" }],
      ]),
      resources: StoredResources.none,
      isBootstrapped: true,
      release: { talos: "v1.13.9" },
      talosconfig: () => "context: x",
      ...more,
    }) as never;
  const attached = { isKnown: true, value: { scsi1: "tank:vm-1-disk-1", scsi2: "tank:vm-1-disk-2" } };
  const observe = ({ interfaces = ["scsi1"], config = attached as object, state = {} } = {}) =>
    observeDiskUse("v1.13.9", stateWith(state), { node: "wk", interfaces, config: config as never });
  const verdict = async (options = {}) =>
    (await observe(options)).map(({ objection }) => objection?.text ?? "allowed").join();

  it("stays until its OSD is purged, which leaves the label", async () => {
    setDisks(["bluestore", "bluestore"]);
    setOsds([osd(0), osd(1), osd(2, {}, "other")]);
    assert.match(
      await verdict(),
      /^cannot remove scsi1 of wk: .* OSD \(rook-ceph-osd-0 or rook-ceph-osd-1\); .*\/dev\/sdb/,
    );
    setDisks(["bluestore", "bluestore"]);
    setOsds([osd(1), osd(2, {}, "other")]);
    assert.equal(await verdict(), "allowed");
    assert.doesNotMatch(await verdict({ interfaces: ["scsi1", "scsi2"] }), /allowed/);
  });

  it("stays if the OSD of another disk was purged", async () => {
    setDisks(["bluestore", "bluestore"]);
    setOsds([osd(0, { ROOK_BLOCK_PATH: "/dev/sdb" })]);
    assert.match(await verdict(), /Ceph OSD \(rook-ceph-osd-0\)/);
    assert.equal(await verdict({ interfaces: ["scsi2"] }), "allowed");
  });

  it("stays if it looks empty, and no other disk explains the OSD", async () => {
    for (const other of ["", "lvm2-pv"]) {
      setDisks(["", other]);
      setOsds([osd(0)]);
      assert.match(await verdict(), /Ceph OSD/);
    }
  });

  it("goes once a reboot has shown the label on another disk that looked empty", async () => {
    setDisks(["", ""]);
    setOsds([osd(0, { ROOK_BLOCK_PATH: "/dev/sdc" })]);
    assert.match(await verdict(), /Ceph OSD .*first reboot the node/);
    setDisks(["", "bluestore"]);
    setOsds([osd(0, { ROOK_BLOCK_PATH: "/dev/sdc" })]);
    assert.equal(await verdict(), "allowed");
    assert.doesNotMatch(await verdict({ interfaces: ["scsi2"] }), /allowed|reboot/);
  });

  it("stays while it can have an encrypted OSD", async () => {
    setDisks(["lvm2-pv", "bluestore"]);
    setOsds([osd(0, { ROOK_CV_MODE: "lvm" })]);
    setStorage(encrypted);
    assert.match(await verdict(), /Ceph OSD/);
    assert.equal(await verdict({ interfaces: ["scsi2"] }), "allowed");
  });

  it("stays if the encrypted OSD of another disk was purged, or if Talos does not show which", async () => {
    setDisks(["lvm2-pv", "lvm2-pv"]);
    setOsds([osd(0, onLogical)]);
    setStorage(encrypted);
    assert.match(await verdict({ interfaces: ["scsi2"] }), /Ceph OSD \(rook-ceph-osd-0\)/);
    assert.equal(await verdict(), "allowed");
    setDisks(["lvm2-pv", "lvm2-pv"]);
    setOsds([osd(0, { ...onLogical, ROOK_BLOCK_PATH: "/dev/ceph-c/osd-block-d" })]);
    setStorage(encrypted);
    assert.match(await verdict(), /Ceph OSD/);
  });

  it("stays if it looks empty beside a purged disk, but an OSD names it", async () => {
    setDisks(["", "bluestore"]);
    setOsds([osd(0, { ROOK_BLOCK_PATH: "/dev/sdb" })]);
    assert.match(await verdict(), /Ceph OSD/);
  });

  const config = { metadataDevice: "sdb" };
  for (const [what, storage, isKept] of [
    ["of the cluster", { config: { ...encrypted.config, ...config } }, true],
    ["of a device", { ...encrypted, nodes: [{ name: "wk", devices: [{ name: "sdc", config }] }] }, true],
    ["that has left the CephCluster", {}, true],
    ["of another node", { ...encrypted, nodes: [{ name: "other", config }] }, false],
  ] as const) {
    it(`${isKept ? "stays" : "goes"} with a Ceph metadata device ${what}`, async () => {
      setDisks(["lvm2-pv", "lvm2-pv", "xfs"]);
      setOsds([osd(0, onLogical)]);
      setStorage(storage);
      for (const name of isKept ? ["scsi1", "scsi2"] : ["scsi1"])
        assert.match(await verdict({ interfaces: [name] }), isKept ? /metadata of a Ceph OSD/ : /^allowed$/);
      assert.equal(await verdict({ interfaces: ["scsi3"] }), "allowed");
    });
  }

  it("stays with the metadata of a raw OSD", async () => {
    setDisks(["bluestore", "bluestore"]);
    setOsds([osd(0, { ROOK_BLOCK_PATH: "/dev/sdc", ROOK_METADATA_DEVICE: "/dev/sdb" })]);
    assert.match(await verdict(), /metadata of a Ceph OSD/);
  });

  for (const [what, format, spec, ready, isKept] of [
    ["whose disk Longhorn misses", "xfs", { diskPath: "/var/lib/longhorn" }, "False", true],
    ["in an unmounted volume, before Longhorn notices", "xfs", { diskPath: "/var/mnt/kept2" }, "True", true],
    ["whose folder now has another disk", "xfs", { diskPath: "/var/mnt/kept", diskID: "old" }, "True", true],
    ["on the device", "", { diskPath: "/dev/sdb", dataEngine: "v2" }, "True", true],
    ["on another device", "", { diskPath: "/dev/sdc", dataEngine: "v2" }, "True", false],
    ["in a volume of another disk", "xfs", { diskPath: "/var/mnt/kept/" }, "True", false],
    ["on the system disk", "xfs", { diskPath: "/var/lib/longhorn" }, "True", false],
    ["on another node", "xfs", { diskPath: "/var/mnt/data", nodeID: "other" }, "False", false],
    ["in a folder, if it is empty", "", { diskPath: "/var/mnt/data" }, "False", false],
  ] as const) {
    it(`${isKept ? "stays" : "goes"} with a Longhorn replica ${what}`, async () => {
      setDisks([format, "xfs"]);
      setOsds([]);
      const kept = { metadata: { id: "u-kept" }, spec: { phase: "ready", location: "/dev/sdc" } };
      replies.set(volumeList, JSON.stringify(kept));
      replies.set(replicaList, [{ metadata: {}, spec: { volumeName: "pvc-1", nodeID: "wk", diskID: "id", ...spec } }]);
      const diskStatus = {
        spare: { diskUUID: "spare" },
        data: { diskUUID: "id", conditions: [{ type: "Ready", status: ready }] },
      };
      replies.set(/get nodes.longhorn.io/, [
        { metadata: { name: "other" } },
        { metadata: { name: "wk" }, status: { diskStatus } },
      ]);
      assert.match(await verdict(), isKept ? /can still have Longhorn replicas of pvc-1/ : /^allowed$/);
    });
  }

  it("stays while Kubernetes does not list Longhorn's replicas", async () => {
    setDisks(["xfs"]);
    setOsds([]);
    replies.set(replicaList, new Error("forbidden"));
    assert.match(await verdict(), /cannot check whether it has Longhorn replicas: .*forbidden/);
  });

  it("stays while Kubernetes does not list the OSDs, but only with Ceph", async () => {
    const state = { chartOf: (name: string) => (name === "rook-ceph-cluster" ? {} : undefined) };
    for (const [format, options, expected] of [
      ["bluestore", {}, /cannot check whether it has a Ceph OSD: .*forbidden/],
      ["", { state }, /cannot check whether it has a Ceph OSD/],
      ["", {}, /^allowed$/],
    ] as const) {
      setDisks([format]);
      setOsds(new Error("forbidden"));
      assert.match(await verdict(options), expected);
    }
  });

  it("stays if Talos does not list its bus path, unless it is already detached", async () => {
    setDisks([""], "/pci0000:00/ata1/host0/target0:0:0/0:0:0");
    const refusal = /Talos lists no disk with its bus path.*remove the disk in Proxmox VE/;
    assert.match(await verdict(), refusal);
    assert.match(await verdict({ config: { isKnown: false, reason: "timeout" } }), refusal);
    assert.deepEqual(await observe({ config: { isKnown: true, value: {} } }), []);
  });

  for (const [id, hint] of [
    ["EPHEMERAL", /Talos has EPHEMERAL on it; first move EPHEMERAL to another disk/],
    ["u-data", /Talos has u-data on it; move its data, .* -n 10.0.0.21 edit machineconfig/],
    ["s-swap", /Talos has s-swap on it; keep the disk for one `up`/],
  ] as const) {
    it(`stays while Talos has the volume ${id} on it`, async () => {
      setDisks(["xfs", "xfs"]);
      replies.set(volumeList, JSON.stringify({ metadata: { id }, spec: { parentLocation: "/dev/sdb" } }));
      assert.match(await verdict(), hint);
      assert.equal(await verdict({ interfaces: ["scsi2"] }), "allowed");
    });
  }

  it("stays while the node does not answer, unless it never got a configuration", async () => {
    assert.match(await verdict(), /the node does not say whether it uses the disk; start the node/);
    assert.equal(await verdict({ state: { nodes: new Map([["wk", {}]]) } }), "allowed");
  });

  it("stays if Talos lists its number twice, or it is on another bus", async () => {
    setDisks([""]);
    const config = { isKnown: true, value: { sata1: "tank:vm-1-disk-1" } };
    assert.match(await verdict({ interfaces: ["sata1"], config }), /lists no disk with its bus path/);
    const twins = [2, 3].map((bus, index) => ({ dev_path: pathOf(index), bus_path: `/pci/virtio${bus}/host/2:0:0:1` }));
    replies.set(diskList, lines(twins));
    assert.match(await verdict(), /lists no disk with its bus path/);
  });

  it("stays with an OSD if another removed disk is already detached", async () => {
    setDisks(["bluestore"]);
    setOsds([osd(0)]);
    assert.match(await verdict({ interfaces: ["scsi1", "scsi3"] }), /^cannot remove scsi1 of wk: .*Ceph OSD/);
  });

  it("goes without Kubernetes if that was never started, or has no storage add-on", async () => {
    setDisks(["bluestore"]);
    setOsds([osd(0)]);
    assert.equal(await verdict({ state: { isBootstrapped: false } }), "allowed");
    setDisks(["xfs"]);
    replies.set(/get (deployments|replicas)/, new Error("forbidden"));
    replies.delete(replicaList);
    assert.equal(await verdict(), "allowed");
    const state = { chartOf: (name: string) => name === "longhorn" };
    assert.match(await verdict({ state }), /cannot check whether it has Longhorn replicas/);
  });

  it("stays if one of its node's OSDs has a metadata device, and the others are raw", async () => {
    setDisks(["lvm2-pv", "lvm2-pv", "bluestore"]);
    setOsds([osd(0, onLogical), osd(1, { ROOK_BLOCK_PATH: "/dev/sdd" })]);
    replies.set(/get cephclusters/, [{}]);
    assert.match(await verdict(), /metadata of a Ceph OSD \(rook-ceph-osd-0\)/);
    assert.match(
      await verdict({ interfaces: ["scsi1", "scsi3"] }),
      /scsi3 of wk: it can still have a Ceph OSD \(rook-ceph-osd-1\)/,
    );
  });

  it("is checked by the hook of the VM, unlike the system disk and the volume of a pod", async () => {
    const pod = { interface: "scsi5", pathInDatastore: "vm-9999-pvc-0a1b2c3d-0000-4000-8000-000000000000" };
    const disks = [{ interface: "scsi0" }, { interface: "scsi1" }, pod];
    const asked: unknown[] = [];
    const diskUse = async ({ interfaces }) => {
      asked.push(interfaces);
      return [{ interface: "scsi1", objection: { kind: "refusal", text: "it is in use" } }];
    };
    let result: unknown;
    await runMocked(async () => {
      const { beforeUpdate } = vmHooks("x", vmGates({ diskUse }));
      const oldOutputs = { vmId: 50_011, nodeName: "pve", disks };
      result = await preflightGuardsOf(beforeUpdate)[0]({
        name: "wk",
        oldOutputs,
        newInputs: { ...oldOutputs, disks: [] },
      });
    });
    assert.deepEqual(asked, [["scsi1"]]);
    assert.match(JSON.stringify(result), /"refused".*wk was not changed: it is in use/);
  });
});
