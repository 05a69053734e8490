/** What each disk must contain, and the invariant that follows: no command or hint costs a node or an administrator data. */
import type { VmState } from "../../../../src/lab/proxmox/state.ts";
import { guestUuid, smbiosSetting } from "../../../../src/lab/proxmox/vm-identity.ts";
import { volumeIdOf } from "../../../../src/lab/proxmox/volumes.ts";
import type { WorldState } from "../../../../src/lab/world/state.ts";
import { uuidOf, vmsIn } from "../bystanders/property.ts";

export interface NodeEntry {
  vmId: number;
  uuid: string;
  /** The last thing that the node has written to each of its disks, by interface. */
  disks: Record<string, string>;
  /** Its volumes with their sizes at the last `up`, by interface. */
  seen: Record<string, string>;
  /** Contents of the copies that {@link sourcesOfMoves} has found at an earlier `up`. */
  sources: string[];
  /** Whether the user has removed the node, or destroys the cluster. @default false */
  isLeaving?: boolean;
}

export interface Ledger {
  nodes: Record<string, NodeEntry>;
  /** Contents of the administrator's disks. */
  foreign: string[];
  /** Makes each content unique. */
  writes: number;
}

export function vmIn({ parts }: WorldState, { vmId }: NodeEntry): VmState | undefined {
  return parts.proxmox?.vms[vmId];
}

const describe = (vm: VmState, key: string) => `${volumeIdOf(vm, key)} ${vm.volumes[key]?.sizeGiB}`;

/** Returns the contents of the unused disks that Orrery has seen as the node's, before they were moved to another storage. */
export function sourcesOfMoves({ seen, sources }: NodeEntry, vm: VmState): string[] {
  const found = Object.entries(vm.volumes).flatMap(([unused, { storage, content }]) => {
    const key = Object.keys(seen).find((each) => unused.startsWith("unused") && seen[each] === describe(vm, unused));
    return key && content && (vm.volumes[key]?.storage ?? storage) !== storage ? content : [];
  });
  return [...sources, ...found];
}

export function noteUp({ nodes }: Ledger, world: WorldState): void {
  for (const node of Object.values(nodes)) {
    const vm = vmIn(world, node);
    if (!vm) continue;
    node.sources = sourcesOfMoves(node, vm);
    const keys = Object.keys(node.disks).filter((key) => vm.volumes[key]);
    node.seen = Object.fromEntries(keys.map((key) => [key, describe(vm, key)]));
  }
}

/** Returns the contents of all volumes, whether a VM refers to them or not. */
export function contentsIn(world: WorldState): string[] {
  const all = [world.parts.proxmox?.volumes ?? {}, ...vmsIn(world).map(({ volumes }) => volumes)];
  return all.flatMap((volumes) => Object.values(volumes).flatMap(({ content }) => content ?? []));
}

/** Lets the nodes write to their disks, after which each copy is stale. An empty disk becomes the node's on its first write. */
export function write(ledger: Ledger, world: WorldState): void {
  for (const [name, node] of Object.entries(ledger.nodes)) {
    for (const [key, last] of Object.entries(node.disks)) {
      const volume = vmIn(world, node)?.volumes[key];
      if (!volume || (volume.content ?? "") !== last) continue;
      ledger.writes += 1;
      volume.content = `write ${ledger.writes} of ${name}`;
      node.disks[key] = volume.content;
    }
  }
}

/** Returns the losses of the nodes and of the administrator. A node's disk can be detached, if a rollback has done that. */
export function losses({ nodes, foreign }: Ledger, world: WorldState): string[] {
  const contents = contentsIn(world);
  const ofNodes = Object.entries(nodes).flatMap(([name, node]) => {
    const vm = vmIn(world, node);
    if (!vm) return node.isLeaving ? [] : [`a node has lost its VM: ${name}`];
    const uuids = [uuidOf(vm), guestUuid(vm)].filter((uuid) => uuid !== node.uuid);
    const disks = Object.entries(node.disks).flatMap(([key, last]) => {
      const volume = vm.volumes[key];
      if (volume ? (volume.content ?? "") === last : last === "" || contents.includes(last)) return [];
      const found = volume ? (volume.content ?? "nothing") : "no volume";
      return `a node has lost its data: ${key} of ${name} has ${found} instead of ${last || "nothing"}`;
    });
    return [...uuids.slice(0, 1).map((uuid) => `a node has lost its UUID: ${name} has "${uuid}"`), ...disks];
  });
  const deleted = foreign.filter((content) => !contents.includes(content));
  return [...ofNodes, ...deleted.map((content) => `a foreign disk was deleted: ${content}`)];
}

/** Returns what a command has taken from the VMs that stay: disks, devices and SMBIOS settings. */
export function removals({ nodes, foreign }: Ledger, before: WorldState, after: WorldState): string[] {
  return Object.entries(nodes).flatMap(([name, node]) => {
    const partsOf = (vm: VmState) => [
      ...Object.entries(vm.volumes).flatMap(([key, { content = "" }]) =>
        !key.startsWith("unused") && (key in node.disks || foreign.includes(content)) ? key : [],
      ),
      ...(vm.config.usbs ?? []).map(({ host }: { host: string }) => `the USB device ${host}`),
      smbiosSetting(vm),
    ];
    const [old, now] = [vmIn(before, node), vmIn(after, node)];
    const removed = old && now ? partsOf(old).filter((part) => !partsOf(now).includes(part)) : [];
    return removed.map((part) => `a command has taken something from a VM: ${part} of ${name}`);
  });
}
