/** What a user changes on a day with housekeeping. Each of these works on a cluster that no administrator has touched. */
import type { VmState } from "../../../../src/lab/proxmox/state.ts";
import { runningMemoryMiB } from "../../../../src/lab/proxmox/vm-config.ts";
import type { Command, Edit } from "../steps.ts";
import { deleteSnapshots, move, type Scene } from "./chores.ts";
import { otherStorage, type storages } from "./sites.ts";

export interface UserEdit {
  user: keyof typeof userEdits;
  node: string;
  /** Interface of a disk. @default scsi1 */
  disk?: string;
  storage?: (typeof storages)[number];
  /** @default `orrery up` */
  command?: Command;
}

/** The settings of a node in its stack file. */
export interface Settings {
  memoryMiB: number;
  diskGiB: number;
  dataDisksGiB: (number | "none" | { sizeGiB: number; storage: string })[];
  storage: string;
}

export interface Change {
  /** @default none */
  settings?: Partial<Settings>;
  /** Of the rest of the stack file. @default none */
  edits?: Edit[];
  /** Replaces the command of the step. */
  command?: Command;
  /** Interface of a disk that is empty afterwards. @default none */
  emptied?: string;
  /** Returns whether the VM shows the edit afterwards. */
  isInEffect(vm: VmState | undefined): boolean;
}

export const positionOf = (disk: string) => Number(disk.slice("scsi".length)) - 1;

/** Each returns the change, and notes in the ledger what the user gives up. It returns nothing if it makes no sense now. */
export const userEdits = {
  "runs up": () => ({ isInEffect: (vm) => vm !== undefined }),
  "adds memory"(_, settings) {
    const memoryMiB = settings.memoryMiB + 1024;
    return { settings: { memoryMiB }, isInEffect: (vm) => vm !== undefined && runningMemoryMiB(vm) === memoryMiB };
  },
  /** An administrator can have made the disk even larger. */
  "grows a disk"(_, { diskGiB, dataDisksGiB }, { disk = "scsi1" }) {
    const old = disk === "scsi0" ? diskGiB : dataDisksGiB[positionOf(disk)];
    if (old === undefined || old === "none") return undefined;
    const size = (typeof old === "number" ? old : old.sizeGiB) + 5;
    const entry = typeof old === "number" ? size : { ...old, sizeGiB: size };
    return {
      settings: disk === "scsi0" ? { diskGiB: size } : { dataDisksGiB: dataDisksGiB.with(positionOf(disk), entry) },
      isInEffect: (vm) => (vm?.volumes[disk]?.sizeGiB ?? 0) >= size,
    };
  },
  "adds a data disk"({ node }, { dataDisksGiB }) {
    const gap = dataDisksGiB.indexOf("none");
    const position = gap < 0 ? dataDisksGiB.length : gap;
    if (position > 2) return undefined;
    node.disks[`scsi${position + 1}`] = "";
    return {
      settings: { dataDisksGiB: dataDisksGiB.toSpliced(position, 1, 10) },
      isInEffect: (vm) => vm?.volumes[`scsi${position + 1}`]?.sizeGiB === 10,
    };
  },
  "removes a data disk"({ node, vm: { vmId }, backups }, { dataDisksGiB }, { node: name, disk = "scsi1" }) {
    const content = node.disks[disk];
    if (!content || disk === "scsi0") return undefined;
    delete node.disks[disk];
    backups.delete(vmId);
    return {
      settings: { dataDisksGiB: dataDisksGiB.with(positionOf(disk), "none") },
      edits: [{ set: "allowDataLoss", to: [`${name}/${disk}`] }],
      isInEffect: (vm) => vm !== undefined && !vm.volumes[disk],
    };
  },
  /** As in "Move nodes to another storage" in docs/clusters.md, but the refresh is left to a hint. */
  "moves to another storage"(scene, settings, edit) {
    const storage = otherStorage(settings.storage, edit.storage);
    deleteSnapshots(scene);
    for (const [disk, { storage: present }] of Object.entries(scene.vm.volumes)) {
      if (disk in scene.node.disks && present !== storage) move(scene, { disk, storage }, false);
    }
    const keys = ["efidisk0", "ide2", "scsi0"];
    const dataDisksGiB = settings.dataDisksGiB.map((disk) => (typeof disk === "object" ? disk.sizeGiB : disk));
    return {
      settings: { storage, dataDisksGiB },
      isInEffect: (vm) => keys.every((key) => vm?.volumes[key]?.storage === storage),
    };
  },
  replaces({ node, vm: { vmId }, backups }, _, { node: name }) {
    delete node.disks.scsi0;
    backups.delete(vmId);
    return {
      command: { run: "orrery replace", node: name },
      emptied: "scsi0",
      isInEffect: (vm) => vm?.volumes.scsi0 !== undefined,
    };
  },
  removes({ node }, _, { node: name }) {
    node.isLeaving = true;
    const edits = [
      { set: `overrides.${name}`, to: null },
      { set: "workers.wk.count", to: 0 },
    ];
    return { edits, isInEffect: (vm) => vm === undefined };
  },
  "destroys the cluster"({ ledger }) {
    for (const node of Object.values(ledger.nodes)) node.isLeaving = true;
    return { isInEffect: (vm) => vm === undefined };
  },
} satisfies Record<
  string,
  (scene: Scene, settings: Settings, edit: { node: string; disk?: string; storage?: string }) => Change | undefined
>;
