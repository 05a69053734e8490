import assert from "node:assert/strict";
import { join } from "node:path";
import { callInFolder } from "../../../src/lab/tools/folder.ts";
import type { FaultRule } from "../../../src/lab/world/faults.ts";
import type { WorldRecord } from "../../../src/lab/world/state.ts";
import { withPulumi } from "../support/automation.ts";
import { changed } from "../support/judge.ts";
import { TestSite } from "../support/site.ts";

const driver = "csi.proxmox.sinextra.dev";
const vmIds: Record<string, number> = { lunawk01: 102_021, lunawk02: 102_022 };

/** Volumes that the Proxmox CSI plugin attaches to running VMs belong to pods, not to the stack. */
describe("volumes of pods on Proxmox disks in the lab", () => {
  const site = new TestSite();
  before(async () => {
    site.edit("luna", (config) => {
      config.controlPlanes = { count: 1 };
      config.workers = { wk: { count: 2 } };
      config.addons = {};
    });
    await site.deploy("luna");
  });
  after(() => site.remove());

  /** Starts a pod on a node with an attached volume. */
  function mount(node: string, claim: string, { owner = "StatefulSet" } = {}): void {
    site.changeWorld(({ parts }) => {
      const [cluster] = Object.values(parts.kubernetes?.clusters ?? {});
      const vm = parts.proxmox?.vms[vmIds[node] ?? 0];
      assert.ok(cluster && vm && parts.proxmox);
      const put = (key: string, apiVersion: string, name: string, more: Record<string, unknown>) => {
        const [kind = ""] = key.split(".");
        const { metadata = {}, ...rest } = more;
        cluster.objects[`${key}/${name}`] = {
          apiVersion,
          kind,
          metadata: { name, uid: `${kind}-${name}`, ...(metadata as object) },
          ...rest,
        };
      };
      put("CSIDriver.storage.k8s.io/", "storage.k8s.io/v1", driver, { spec: { attachRequired: true } });
      put("PersistentVolume./", "v1", `pvc-${claim}`, {
        spec: {
          csi: { driver, volumeHandle: `proxmox/pve02/rbd-vm/vm-9999-pvc-${claim}` },
          claimRef: { namespace: "default", name: claim },
        },
      });
      put("VolumeAttachment.storage.k8s.io/", "storage.k8s.io/v1", `csi-${claim}`, {
        spec: { attacher: driver, nodeName: node, source: { persistentVolumeName: `pvc-${claim}` } },
        status: { attached: true },
      });
      put("Pod./default", "v1", `${claim}-0`, {
        metadata: { namespace: "default", ownerReferences: owner === "" ? [] : [{ kind: owner, controller: true }] },
        spec: { nodeName: node, volumes: [{ name: "data", persistentVolumeClaim: { claimName: claim } }] },
        status: { phase: "Running" },
      });
      const lun = [1, 2, 3].find((each) => !vm.volumes[`scsi${each}`] && !vm.plugged?.[`scsi${each}`]);
      vm.plugged = { ...vm.plugged, [`scsi${lun}`]: `rbd-vm:vm-9999-pvc-${claim}` };
      parts.proxmox.volumes = { ...parts.proxmox.volumes, [`rbd-vm:vm-9999-pvc-${claim}`]: { sizeGiB: 5 } };
    });
  }

  /** Deletes the pod and its volume. */
  function remove(claim: string): void {
    site.changeWorld(({ parts }) => {
      const [cluster] = Object.values(parts.kubernetes?.clusters ?? {});
      for (const key of Object.keys(cluster?.objects ?? {})) {
        if (key.endsWith(`-${claim}`) || key.endsWith(`/${claim}-0`)) delete cluster?.objects[key];
      }
      for (const vm of Object.values(parts.proxmox?.vms ?? {})) {
        for (const [name, volume] of Object.entries(vm.plugged ?? {})) {
          if (volume.endsWith(`-${claim}`)) delete vm.plugged?.[name];
        }
      }
    });
  }

  const vm = (node: string) => site.world().parts.proxmox?.vms[vmIds[node] ?? 0];
  const volumes = () => Object.keys(site.world().parts.proxmox?.volumes ?? {});

  /** Returns the events of nodes and their disks, in order: `node.drain lunawk01`. A drain also cordons. */
  function story(mark: number): string[] {
    const told = /^(node\.(cordon|drain|uncordon)|csi\.detach|vm\.(unplug|takeOver|config|resize|delete))$/;
    const disk = ({ details }: WorldRecord) => (details?.disk === undefined ? "" : ` ${details.disk}`);
    return site
      .recordsSince(mark)
      .filter(({ kind }) => told.test(kind))
      .map((record) => `${record.kind} ${record.subject}${disk(record)}`)
      .filter((line, index, lines) => line !== lines[index - 1]);
  }

  it("are ignored by a refresh, and kept when another part of the VM changes", async () => {
    mount("lunawk01", "data");
    await site.refresh("luna");
    const mark = site.mark();
    site.edit("luna", (config) => {
      config.contacts = ["storage@example.net"];
    });
    const { luna } = await site.succeed("up luna --only");
    const machines = changed(luna, "update").filter((name) => name.startsWith("VmLegacy"));
    assert.deepEqual(machines, ["VmLegacy lunacp01", "VmLegacy lunawk01", "VmLegacy lunawk02"]);
    assert.deepEqual(story(mark).sort(), ["vm.config vm/102011", "vm.config vm/102021", "vm.config vm/102022"]);
    assert.deepEqual(vm("lunawk01")?.plugged, { scsi1: "rbd-vm:vm-9999-pvc-data" });
  });

  it("are moved with their pods before the disks of the VM change, one node at a time", async () => {
    mount("lunawk02", "more");
    const mark = site.mark();
    site.edit("luna", (config) => {
      config.workers = { wk: { count: 2, dataDisksGiB: [10] } };
    });
    const { luna } = await site.succeed("up luna --only");
    assert.deepEqual(changed(luna, "update"), ["VmLegacy lunawk01", "VmLegacy lunawk02"]);
    const [first, second] = story(mark)[0] === "node.cordon lunawk01" ? ["1", "2"] : ["2", "1"];
    assert.deepEqual(
      story(mark),
      [first, second].flatMap((number) => [
        `node.cordon lunawk0${number}`,
        `node.drain lunawk0${number}`,
        `csi.detach vm/10202${number} scsi1`,
        `vm.config vm/10202${number}`,
        `node.uncordon lunawk0${number}`,
      ]),
    );
    assert.deepEqual(vm("lunawk01")?.volumes.scsi1, { storage: "rbd-vm", sizeGiB: 10, number: 2 });
    assert.deepEqual(volumes(), ["rbd-vm:vm-9999-pvc-data", "rbd-vm:vm-9999-pvc-more"]);
  });

  it("are kept if their pods cannot be evicted, and nothing else changes", async () => {
    mount("lunawk01", "alone", { owner: "" });
    const mark = site.mark();
    site.edit("luna", (config) => {
      config.overrides = { lunawk01: { diskGiB: 120 } };
    });
    const planned = (await site.succeed("preview luna --only")).luna;
    assert.equal(
      planned?.changes[0]?.effect,
      "a larger disk, which Talos uses after its next reboot, with a drain if its pods have volumes",
    );
    const outcome = await site.run("up luna --only", undefined, { previewFirst: false });
    const luna = outcome.stacks.find(({ stack }) => stack === "luna");
    assert.match(
      luna?.failure?.causes.map(({ message }) => message).join("\n") ?? "",
      /the disks of lunawk01 were not changed, because that would detach volumes of running pods: kubectl drain lunawk01 failed: error: unable to drain node "lunawk01" due to error: cannot delete Pods that declare no controller \(use --force to override\): default\/alone-0; fix the cause, then run `up` again/,
    );
    assert.deepEqual(story(mark), ["node.cordon lunawk01", "node.uncordon lunawk01"]);
    assert.deepEqual(vm("lunawk01")?.plugged, { scsi2: "rbd-vm:vm-9999-pvc-alone" });
    remove("alone");
    await site.succeed("up luna --only");
    assert.equal(vm("lunawk01")?.volumes.scsi0?.sizeGiB, 120);
  });

  it("are kept when a disk is enlarged manually and refreshed", async () => {
    mount("lunawk01", "quiet");
    site.changeWorld(({ parts }) => {
      const disk = parts.proxmox?.vms[vmIds.lunawk01 ?? 0]?.volumes.scsi0;
      assert.ok(disk);
      disk.sizeGiB = 130;
    });
    site.edit("luna", (config) => {
      config.overrides = { lunawk01: { diskGiB: 130 } };
    });
    await site.refresh("luna");
    assert.equal((await site.succeed("up luna --only")).luna?.result, "unchanged");
    assert.deepEqual(Object.values(vm("lunawk01")?.plugged ?? {}), ["rbd-vm:vm-9999-pvc-quiet"]);
    remove("quiet");
  });

  it("are attached again after a failed disk change", async () => {
    mount("lunawk01", "back");
    const mark = site.mark();
    site.edit("luna", (config) => {
      config.overrides = { lunawk01: { diskGiB: 140 } };
    });
    const message = "storage rbd-vm is full";
    const faults: FaultRule[] = [{ provider: "proxmoxve", operation: "update", token: "Vm", kind: "error", message }];
    const outcome = await site.run("up luna --only", undefined, { faults });
    const luna = outcome.stacks.find(({ stack }) => stack === "luna");
    assert.match(luna?.failure?.causes.map((cause) => cause.message).join("\n") ?? "", /storage rbd-vm is full/);
    assert.equal(story(mark).at(-1), "node.uncordon lunawk01");
    await site.succeed("up luna --only");
  });

  it("are detached with the lab's own kubectl, too, while nothing else runs", async () => {
    const kubeconfig = site.read(".orrery/lab/luna/kubeconfig");
    const kubectl = (...args: string[]) =>
      callInFolder(join(site.folder, ".orrery/lab"), "kubectl", {
        args: ["--kubeconfig", "kubeconfig", ...args],
        files: { kubeconfig },
        env: {},
      });
    mount("lunawk01", "own");
    const { stderr, code } = await kubectl("drain", "lunawk01", "--ignore-daemonsets", "--delete-emptydir-data");
    assert.equal(code, 0, stderr);
    // Each request takes five seconds, and the plugin twelve.
    for (let asked = 0; asked < 5; asked += 1) await kubectl("get", "volumeattachments", "-o", "name");
    assert.deepEqual(vm("lunawk01")?.plugged, {});
    await kubectl("uncordon", "lunawk01");
  });

  it("are not attached again while disks and network cards change together", async () => {
    mount("lunawk01", "both");
    const mark = site.mark();
    site.edit("luna", (config) => {
      config.overrides = { lunawk01: { diskGiB: 150, networkDevices: [{ bridge: "vmbr1" }] } };
    });
    await site.succeed("up luna --only");
    assert.deepEqual(
      story(mark).filter((line) => /uncordon|detach|resize/.test(line)),
      ["csi.detach vm/102021 scsi2", "vm.resize vm/102021 scsi0", "node.uncordon lunawk01"],
    );
    remove("both");
  });

  it("are kept when their node is removed", async () => {
    mount("lunawk02", "kept");
    const mark = site.mark();
    site.edit("luna", (config) => {
      config.workers = { wk: { count: 1, dataDisksGiB: [10] } };
    });
    await site.succeed("up luna --only");
    assert.deepEqual(story(mark), [
      "node.cordon lunawk02",
      "node.drain lunawk02",
      "csi.detach vm/102022 scsi2",
      "vm.delete vm/102022",
    ]);
    assert.ok(volumes().includes("rbd-vm:vm-9999-pvc-kept"));
  });

  async function rejectDisks(dataDisksGiB: number[]): Promise<void> {
    site.edit("luna", (config) => {
      config.workers = { wk: { count: 1, dataDisksGiB } };
    });
    const operation = "POST /nodes/{node}/qemu/{vmid}/config";
    const faults: FaultRule[] = [{ provider: "proxmox", operation, kind: "error", message: "storage is full" }];
    assert.match(JSON.stringify((await site.run("up luna --only", undefined, { faults })).stacks), /storage is full/);
    assert.equal(vm("lunawk01")?.volumes[`scsi${dataDisksGiB.length}`], undefined);
  }

  it("do not block a new disk that Proxmox VE has rejected before", async () => {
    await rejectDisks([10, 20]);
    await site.succeed("up luna --only");
    assert.deepEqual([vm("lunawk01")?.volumes.scsi1?.sizeGiB, vm("lunawk01")?.volumes.scsi2?.sizeGiB], [10, 20]);
  });

  it("do not become the rejected disk of a node if they take its interface", async () => {
    await rejectDisks([10, 20, 30]);
    mount("lunawk01", "early");
    assert.equal(vm("lunawk01")?.plugged?.scsi3, "rbd-vm:vm-9999-pvc-early");
    await site.refresh("luna");
    const errors = await withPulumi(site, "luna", (stack, options) => stack.up(options));
    assert.match(errors.join(), /the disk scsi3 of lunawk01 does not exist, and the state has the volume of a pod/);
    await site.succeed("up luna --only");
    assert.deepEqual(vm("lunawk01")?.volumes.scsi3, { ...vm("lunawk01")?.volumes.scsi2, sizeGiB: 30, number: 4 });
    assert.ok(volumes().includes("rbd-vm:vm-9999-pvc-early"));
  });
});
