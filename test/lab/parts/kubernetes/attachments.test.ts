import assert from "node:assert/strict";
import { openRig, type Rig } from "./rig.ts";

const driver = "csi.proxmox.sinextra.dev";
const storage = "storage.k8s.io/v1";

describe("attached volumes of the lab's Kubernetes", () => {
  let rig: Rig;
  /** Records of the plugin: `plug lunawk01 rbd-vm:vm-9999-pvc-1`. */
  let done: string[];
  let problem: string | undefined;

  beforeEach(async () => {
    rig = await openRig();
    done = [];
    problem = undefined;
    rig.kubernetes.diskHost = {
      isShared: (name) => name === "rbd-vm",
      plug: (node, volume) => {
        done.push(`plug ${node} ${volume}`);
        return problem;
      },
      unplug: (volume) => void done.push(`unplug ${volume}`),
    };
  });

  /** Creates a pod with a volume that must be attached. */
  function mount(attacher = driver): void {
    const create = (apiVersion: string, kind: string, metadata: { name: string; namespace?: string }, spec: object) =>
      rig.kubernetes.api("luna").create({ apiVersion, kind, metadata, spec });
    create(
      "v1",
      "PersistentVolume",
      { name: "pvc-1" },
      {
        csi: { driver, volumeHandle: "proxmox/pve01/rbd-vm/vm-9999-pvc-1" },
        claimRef: { namespace: "default", name: "data" },
      },
    );
    create(
      "v1",
      "Pod",
      { name: "web-0", namespace: "default" },
      {
        nodeName: "lunawk01",
        volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }],
      },
    );
    const source = { persistentVolumeName: "pvc-1" };
    create(storage, "VolumeAttachment", { name: "csi-1" }, { attacher, nodeName: "lunawk01", source });
  }

  const install = () =>
    rig.kubernetes.api("luna").create({ apiVersion: storage, kind: "CSIDriver", metadata: { name: driver } });
  const attachments = () => rig.kubernetes.list("luna", "volumeattachments") ?? [];

  it("are attached to the VM of their node once the plugin is installed", () => {
    mount();
    attachments();
    assert.deepEqual(done, []);
    install();
    assert.deepEqual(
      attachments().map(({ status }) => status),
      [{ attached: true }],
    );
    attachments();
    assert.deepEqual(done, ["plug lunawk01 rbd-vm:vm-9999-pvc-1"]);
  });

  it("report why they cannot be attached", () => {
    problem = "no free lun found";
    install();
    mount();
    assert.deepEqual(attachments()[0]?.status, { attached: false, attachError: "no free lun found" });
  });

  it("are detached some time after the last pod that uses them was deleted", async () => {
    install();
    mount();
    attachments();
    const pod = { apiVersion: "v1", kind: "Pod", metadata: { name: "web-0", namespace: "default" } };
    rig.kubernetes.deleteObject("luna", pod);
    assert.equal(attachments().length, 1);
    await rig.world.clock.sleep(8000);
    assert.equal(attachments().length, 1);
    await rig.world.clock.sleep(8000);
    attachments();
    assert.deepEqual(attachments(), []);
    assert.deepEqual(done, ["plug lunawk01 rbd-vm:vm-9999-pvc-1", "unplug rbd-vm:vm-9999-pvc-1"]);
  });

  it("are ignored if they belong to other drivers", () => {
    install();
    mount("rook-ceph.rbd.csi.ceph.com");
    attachments();
    assert.deepEqual(done, []);
  });

  it("are bound to the host of their node, unless their storage is shared", () => {
    const api = rig.kubernetes.api("luna");
    const labels = { "topology.kubernetes.io/region": "proxmox", "topology.kubernetes.io/zone": "pve02" };
    rig.nodes = rig.nodes.map((node) => ({ ...node, labels }));
    for (const name of ["local-lvm", "rbd-vm"]) {
      api.create({
        apiVersion: storage,
        kind: "StorageClass",
        metadata: { name },
        provisioner: driver,
        parameters: { storage: name },
      });
      api.create({
        apiVersion: "v1",
        kind: "PersistentVolumeClaim",
        metadata: { name, namespace: "default" },
        spec: { storageClassName: name },
      });
    }
    const places = (rig.kubernetes.list("luna", "persistentvolumes") ?? []).map(({ spec }) => [
      spec.csi.volumeHandle.replace(/pvc-.*/, ""),
      spec.nodeAffinity.required.nodeSelectorTerms[0].matchExpressions
        .map(({ values }: { values: string[] }) => values)
        .join(),
    ]);
    assert.deepEqual(places.sort(), [
      ["proxmox//rbd-vm/vm-9999-", "proxmox"],
      ["proxmox/pve02/local-lvm/vm-9999-", "proxmox,pve02"],
    ]);
  });
});
