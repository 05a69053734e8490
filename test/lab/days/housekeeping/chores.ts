/** An administrator's housekeeping in Proxmox VE. A chore that is not possible at that moment does nothing. */
import type { SavedVm, VmState } from "../../../../src/lab/proxmox/state.ts";
import { isUnused, snapshotsWith } from "../../../../src/lab/proxmox/vm-disks.ts";
import { volumeIdOf } from "../../../../src/lab/proxmox/volumes.ts";
import type { Administrator } from "../../support/other-guests.ts";
import { foreignSizesGiB } from "../bystanders/property.ts";
import type { Ledger, NodeEntry } from "./ledger.ts";
import { otherStorage, type storages } from "./sites.ts";

export interface Scene {
  admin: Administrator;
  ledger: Ledger;
  node: NodeEntry;
  vm: VmState;
  /** The last backup of each VM, by its ID. */
  backups: Map<number, SavedVm>;
}

export interface Chore {
  chore: keyof typeof chores;
  node: string;
  /** Interface of a disk. @default all disks of the node */
  disk?: string;
  storage?: (typeof storages)[number];
}

/** A data disk that the user adds never gets this interface. */
export const foreignInterface = "scsi5";

export const chores = {
  async migrates(scene) {
    if (canMigrate(scene)) await scene.admin.migrate(scene.vm.vmId, otherHost(scene));
  },
  async "migrates away and back"(scene) {
    const { admin, vm } = scene;
    if (canMigrate(scene)) for (const host of [otherHost(scene), vm.host]) await admin.migrate(vm.vmId, host);
  },
  "moves and keeps the source": (scene, chore) => move(scene, chore, false),
  "moves and deletes the source": (scene, chore) => move(scene, chore, true),
  enlarges({ admin, vm }, { disk = "scsi1" }) {
    const volume = vm.volumes[disk];
    if (volume) admin.resize(vm.vmId, disk, volume.sizeGiB + 8);
  },
  "deletes the stale copies"(scene) {
    const { admin, vm } = scene;
    for (const key of staleCopies(scene)) if (snapshotsWith(vm, key).length === 0) admin.remove(vm.vmId, key);
  },
  "backs up": ({ admin, vm, backups }) => backups.set(vm.vmId, admin.backup(vm.vmId)),
  restores: (scene) => goBack(scene, () => scene.admin.restoreInPlace(scene.vm.vmId, scene.backups.get(scene.vm.vmId))),
  "takes a snapshot"({ admin, vm, ledger }) {
    if (!isLending(admin, vm)) admin.snapshot(vm.vmId, `before${ledger.writes}`);
  },
  async "rolls back"(scene) {
    const name = scene.vm.snapshots?.at(-1);
    if (name) await goBack(scene, () => scene.admin.rollback(scene.vm.vmId, name));
  },
  "deletes the snapshots": deleteSnapshots,
  "sets an SMBIOS serial number": ({ admin, vm, ledger }) => admin.setSmbios(vm.vmId, { serial: `n${ledger.writes}` }),
  "edits the notes and tags": ({ admin, vm }) =>
    admin.setOptions(vm.vmId, { description: "rack 4", tags: [...new Set([...vm.config.tags, "audited"])].sort() }),
  "sets a start order": ({ admin, vm }) => admin.setOptions(vm.vmId, { startup: { order: 2 } }),
  "adds a USB device": ({ admin, vm }) => admin.addUsb(vm.vmId, `0951:166${vm.config.usbs?.length ?? 0}`),
  "limits the speed"({ admin, vm }, { disk = "scsi1" }) {
    if (vm.volumes[disk]) admin.editDisk(vm.vmId, disk, { speed: { write: 200 } });
  },
  "adds a disk": addDisk,
  "adds a disk and detaches it"(scene, chore) {
    if (addDisk(scene, chore)) scene.admin.detach(scene.vm.vmId, foreignInterface);
  },
  "creates a volume with the ID"(scene, chore) {
    if (addDisk(scene, chore)) scene.admin.unreference(scene.vm.vmId, foreignInterface);
  },
  async "lends a stale copy to another guest"(scene) {
    const { admin, vm } = scene;
    const [key] = staleCopies(scene);
    if (!key || vm.snapshots?.length) return;
    const guest = await createGuest(admin, vm.host);
    guest.plugged = { scsi1: volumeIdOf(vm, key) };
    claim(scene, key);
  },
  "detaches and attaches again"({ admin, vm }, { disk = "scsi1" }) {
    if (!vm.volumes[disk] || disk === "scsi0") return;
    const volume = admin.detach(vm.vmId, disk);
    admin.reattach(vm.vmId, keyOf(vm, volume) ?? "", disk);
  },
} satisfies Record<string, (scene: Scene, chore: { disk?: string; storage?: string }) => unknown>;

export function keyOf(vm: VmState, volume: string): string | undefined {
  return Object.keys(vm.volumes).find((key) => volumeIdOf(vm, key) === volume);
}

export function createGuest(admin: Administrator, nodeName: string): Promise<VmState> {
  return admin.create(700 + Object.keys(admin.state.vms).filter((id) => id.length === 3).length, "nas", { nodeName });
}

export function deleteSnapshots({ admin, vm }: Scene): void {
  for (const name of vm.snapshots ?? []) admin.deleteSnapshot(vm.vmId, name);
}

/** Returns the unused disks whose content is no longer needed. */
export function staleCopies({ vm, node, ledger }: Pick<Scene, "vm" | "node" | "ledger">): string[] {
  const needed = [...ledger.foreign, ...Object.values(node.disks)];
  return Object.keys(vm.volumes).filter((key) => isUnused(key) && !needed.includes(vm.volumes[key]?.content ?? "?"));
}

function otherHost({ admin, vm }: Scene): string {
  const hosts = Object.keys(admin.state.hosts);
  return hosts[(hosts.indexOf(vm.host) + 1) % hosts.length] ?? "";
}

function isLending(admin: Administrator, vm: VmState): boolean {
  const used = Object.values(admin.state.vms).flatMap(({ plugged = {} }) => Object.values(plugged));
  return used.some((volume) => keyOf(vm, volume));
}

function canMigrate({ admin, vm }: Scene): boolean {
  return !vm.snapshots?.length && !vm.config.usbs?.length && !isLending(admin, vm);
}

export function move({ admin, vm, node }: Scene, chore: { disk?: string; storage?: string }, deletes: boolean): void {
  const { disk } = chore;
  const storage = otherStorage(vm.volumes[disk ?? "scsi0"]?.storage, chore.storage);
  for (const key of disk ? [disk] : Object.keys(node.disks)) {
    if ((vm.volumes[key]?.storage ?? storage) === storage) continue;
    // The web interface suggests this format on a directory.
    admin.move(vm.vmId, key, storage, { deleteSource: deletes && !snapshotsWith(vm, key).length, format: "qcow2" });
  }
}

/**
 * The new disk is larger or smaller than all of the node's. With the name and the size of a disk that was moved away,
 * nothing in Proxmox VE would tell it from the source of that move once it is detached.
 */
function addDisk(scene: Scene, { storage }: { storage?: string }): boolean {
  if (scene.vm.volumes[foreignInterface]) return false;
  scene.admin.attach(
    scene.vm.vmId,
    foreignInterface,
    foreignSizesGiB[storage === "local-lvm" ? "large" : "small"],
    storage,
  );
  claim(scene, foreignInterface);
  return true;
}

function claim({ admin, vm, ledger }: Scene, key: string): void {
  ledger.writes += 1;
  ledger.foreign.push(`write ${ledger.writes} of the administrator`);
  admin.write(vm.vmId, key, ledger.foreign.at(-1) ?? "");
}

/** The administrator gives up what was written since a backup or a snapshot. */
async function goBack({ vm, node, ledger }: Scene, work: () => Promise<void>): Promise<void> {
  const contents = () => Object.values(vm.volumes).map(({ content }) => content);
  const before = contents();
  await work();
  ledger.foreign = ledger.foreign.filter((content) => !before.includes(content) || contents().includes(content));
  for (const key of Object.keys(node.disks)) node.disks[key] = vm.volumes[key]?.content ?? node.disks[key] ?? "";
}
