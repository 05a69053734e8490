/**
 * Reads a message as its user does, word for word. The user knows what each disk contains, but only uses that where the
 * message leaves a choice.
 */
import type { VmState } from "../../../../src/lab/proxmox/state.ts";
import { diskAt, isUnused } from "../../../../src/lab/proxmox/vm-disks.ts";
import type { WorldState } from "../../../../src/lab/world/state.ts";
import type { WayOut } from "../bystanders/ways-out.ts";
import type { Command, Edit } from "../steps.ts";
import { createGuest, keyOf, type Scene } from "./chores.ts";
import { type Ledger, type NodeEntry, sourcesOfMoves, vmIn } from "./ledger.ts";

export interface Hint extends Pick<WayOut, "text" | "commands"> {
  /** The node on whose VM the user works. */
  node: string;
  /** @default nothing */
  act?: (scene: Scene) => unknown;
  /** What the user does once the command has succeeded. @default nothing */
  afterwards?: (scene: Scene) => unknown;
  /** @default none */
  edits?: Edit[];
  /** What the user writes into the stack file for a data disk. @default nothing */
  disk?: { name: string; sizeGiB: number; storage: string };
  /** Whether nothing is really in the way of the command. @default false */
  isNeedless?: boolean;
}

/** One line of a message, and the node that it is about. */
interface Reading {
  line: string;
  node: NodeEntry;
  vm: VmState;
  ledger: Ledger;
  world: WorldState;
}

type Reader = (reading: Reading) => Omit<Hint, "node">[];

/** Returns the ways out that a refusal offers. */
export function hintsIn(message: string, ledger: Ledger, world: WorldState): Hint[] {
  const readers = [
    refresh,
    storageMove,
    shellCommands,
    deletedDisk,
    unreferencedVolume,
    lentVolume,
    detachedDisk,
    missingDisk,
    exchangedDisk,
    otherDisk,
    hostDevice,
  ];
  return read(message, readers, ledger, world);
}

/** Returns what the warnings of a successful command advise. */
export function warningHints(warnings: string[], ledger: Ledger, world: WorldState): Hint[] {
  return read(warnings.join("\n"), [shellCommands, detachedDisk], ledger, world);
}

function read(message: string, readers: Reader[], ledger: Ledger, world: WorldState): Hint[] {
  const entries = Object.entries(ledger.nodes);
  return message.split("\n").flatMap((line) => {
    const isNamed = (text: string) => entries.find(([name, { vmId }]) => new RegExp(`${name}|${vmId}`).test(text));
    const [name = "", node] = isNamed(line) ?? isNamed(message) ?? [];
    const vm = node && vmIn(world, node);
    if (!vm) return [];
    return readers
      .flatMap((reader) => reader({ line, node, vm, ledger, world }))
      .map((hint) => ({ ...hint, node: name }));
  });
}

/** Returns the refresh that a part of a line asks for. */
function refreshIn(text: string): Command[] {
  if (/`[^`]*pulumi refresh[^`]*`/.test(text)) return [{ run: "pulumi refresh" }];
  return /`[^`]*up (luna )?--refresh`/.test(text) ? [{ run: "orrery up", refresh: true }] : [];
}

/** Returns whether an update has succeeded, and has then read a change that it did not know, such as a rollback. */
export function isOutdatedState(message: string): boolean {
  return /another tool has changed it; run `up` again/.test(message);
}

/** Only counts if it is all that the line asks for. It has one text, so a command gets one refresh. */
function refresh({ line }: Reading) {
  // An update reads the VM, as a refresh does.
  if (isOutdatedState(line)) return [{ text: "refresh" }];
  const commands = refreshIn(/; run `[^`]*refresh[^`]*`/.exec(line)?.[0] ?? "");
  return commands.length > 0 ? [{ text: "refresh", commands }] : [];
}

/** The manual asks for these moves, so the user has made them. Other disks were moved by the administrator. */
function storageMove({ line, vm }: Reading) {
  const [, storage, list] =
    /found "([\w-]+)".*; move ([\w ]+) of \w+ in Proxmox VE .*run pulumi refresh/.exec(line) ?? [];
  const isNeedless = list?.split(" and ").some((key) => vm.volumes[key]?.storage !== storage);
  return list ? [{ text: "refresh", commands: [{ run: "pulumi refresh" } as const], isNeedless }] : [];
}

function shellCommands({ line }: Reading) {
  return [...line.matchAll(/run `(qm (?:delsnapshot|disk resize) [^`]+)`([^,;]*)/g)].map(
    ([, script = "", rest = ""]) => ({
      text: script,
      commands: refreshIn(rest),
      act({ admin }: Scene) {
        for (const command of script.split("; ")) {
          const [, id, name] = /^qm delsnapshot (\d+) (\S+)$/.exec(command) ?? [];
          const [, vmId, key = "", size] = /^qm disk resize (\d+) (\w+) (\d+)G$/.exec(command) ?? [];
          if (name) admin.deleteSnapshot(Number(id), name);
          else if (size) admin.resize(Number(vmId), key, Number(size));
          else throw new Error(`unknown command: ${command}`);
        }
      },
    }),
  );
}

const isForeign = ({ ledger, vm }: Reading, key: string) => ledger.foreign.includes(vm.volumes[key]?.content ?? "");

/** A disk that someone has attached again has lost the options that tell it from a new one. */
function isPlainlyOwn({ vm, node }: Reading, key: string): boolean {
  return key in node.disks && diskAt(vm, key)?.aio !== undefined;
}

async function giveAway({ admin, vm }: Scene, key: string): Promise<void> {
  admin.reassign(vm.vmId, key, (await createGuest(admin, vm.host)).vmId);
}

/** Proxmox VE neither deletes nor reassigns a volume of a snapshot, and says so. */
function withoutSnapshots(scene: Scene): Scene {
  for (const name of scene.vm.snapshots ?? []) scene.admin.deleteSnapshot(scene.vm.vmId, name);
  return scene;
}

function deletedDisk(reading: Reading) {
  const { line, vm, node } = reading;
  const [, key = "", volume] = /would delete (?:the detached disk )?(\w+) \(([^,)]+)/.exec(line) ?? [];
  if (!volume || !/Reassign Owner/.test(line) || !/remove it/.test(line)) return [];
  const content = vm.volumes[key]?.content ?? "";
  const isNeedless = isPlainlyOwn(reading, key) || sourcesOfMoves(node, vm).includes(content);
  return [{ text: `get rid of ${key} (${volume})`, isNeedless, act: getRidOf(reading, key) }];
}

/** Gives a foreign disk to another VM, and removes any other. A node that leaves needs none of its disks. */
function getRidOf(reading: Reading, key: string) {
  return (scene: Scene) => {
    const { admin, node, vm } = withoutSnapshots(scene);
    if (isForeign(reading, key)) return giveAway(scene, key);
    for (const [name, content] of Object.entries(node.disks)) {
      if (node.isLeaving && content === vm.volumes[key]?.content) delete node.disks[name];
    }
    return admin.remove(vm.vmId, isUnused(key) ? key : (keyOf(vm, admin.detach(vm.vmId, key)) ?? ""));
  };
}

function unreferencedVolume({ line, vm }: Reading) {
  const [, volume] =
    /would delete (\S+), .* to keep it, run `qm disk rescan --vmid \d+`.*Reassign Owner/.exec(line) ?? [];
  if (!volume) return [];
  const act = (scene: Scene) => {
    scene.admin.rescan(vm.vmId);
    return giveAway(scene, keyOf(scene.vm, volume) ?? "");
  };
  return [{ text: `rescan, and reassign ${volume}`, act }];
}

/** A move keeps its source as an unused disk of that guest, unless the user ticks "Delete source". */
function lentVolume({ line }: Reading) {
  const [, volume = "", key = "", id] =
    /would delete (\S+), which .* has as (\w+); .*move that disk to another storage.* the ID (\d+)/.exec(line) ?? [];
  if (!id) return [];
  const act = ({ admin, vm }: Scene) => {
    const [guest, own] = [admin.vm(Number(id)), keyOf(vm, volume) ?? ""];
    const { sizeGiB = 0, content = "" } = vm.volumes[own] ?? {};
    const name = `scsi${guest.config.disks.length}`;
    admin.attach(guest.vmId, name, sizeGiB);
    admin.write(guest.vmId, name, content);
    admin.write(vm.vmId, own, "a stale copy");
    guest.plugged = /delete source/i.test(line) ? {} : { unused0: volume };
    if (/delete source/i.test(line)) delete vm.volumes[own];
  };
  return [{ text: `move ${key} of VM ${id}`, act }];
}

function attach({ admin, vm }: Scene, key: string, name: string): void {
  admin.reattach(vm.vmId, isUnused(key) ? key : (keyOf(vm, admin.detach(vm.vmId, key)) ?? ""), name);
}

function detachedDisk({ line }: Reading) {
  const [, name = "", key] = /its disk (\w+) .*is now (\w+), .*attach it to VM \d+ on \w+ as \1 again/.exec(line) ?? [];
  if (!key) return [];
  const act = (scene: Scene) => attach(scene, key, name);
  return [{ text: `attach ${key} as ${name}`, act, commands: refreshIn(line) }];
}

/** Returns the key among those in a text that has the last write of the node to a disk. */
function keyWithData({ vm, node }: Reading, name: string, text: string): string | undefined {
  return text.match(/\w+(?= \()/g)?.find((key) => vm.volumes[key]?.content === node.disks[name]);
}

function missingDisk(reading: Reading) {
  const { line } = reading;
  const [, name = "", list = ""] = /its disk (\w+) .* its data can be on (.*); .*attach the right one/.exec(line) ?? [];
  const key = keyWithData(reading, name, list);
  if (!key) return [];
  return [
    { text: `attach ${key} as ${name}`, act: (scene: Scene) => attach(scene, key, name), commands: refreshIn(line) },
  ];
}

/** The administrator exchanges no disk, so the present one has the data. */
function exchangedDisk(reading: Reading) {
  const { line, vm } = reading;
  const [, name = "", way] =
    /(\w+) \([^)]*\) was attached by hand .* if it has the node's data, ([^;]*);/.exec(line) ?? [];
  if (!way) return [];
  const common = { text: `${name}: ${way}`, isNeedless: isPlainlyOwn(reading, name), commands: refreshIn(line) };
  const [, sizeGiB, storage = ""] = /^give it \{ sizeGiB: (\d+), storage: (\S+) \}/.exec(way) ?? [];
  if (sizeGiB) return [{ ...common, disk: { name, sizeGiB: Number(sizeGiB), storage } }];
  const [, key] = /^remove (\w+\d) or give it to another VM/.exec(way) ?? [];
  return key && vm.volumes[key] ? [{ ...common, act: getRidOf(reading, key) }] : [];
}

function hostDevice({ line }: Reading) {
  const [, to, node] = /cannot migrate .* set `host: (\w+)` under `(\S+)`, or remove usb\d/.exec(line) ?? [];
  const set = `${node}.host`;
  const act = ({ admin, vm }: Scene) => admin.removeUsbs(vm.vmId);
  return to
    ? [
        { text: `set ${set}`, edits: [{ set, to }] },
        { text: "remove the USB devices", act },
      ]
    : [];
}

function otherDisk(reading: Reading) {
  const [, list] = /detach ([\w, ]+) in Proxmox VE until `up` has finished/.exec(reading.line) ?? [];
  const keys = list?.split(", ") ?? [];
  const contents = keys.map((key) => reading.vm.volumes[key]?.content);
  const act = ({ admin, vm }: Scene) => keys.map((key) => admin.detach(vm.vmId, key));
  const afterwards = ({ admin, vm }: Scene) => {
    for (const [unused, { content }] of Object.entries(vm.volumes)) {
      const key = keys[contents.indexOf(content)];
      if (key && isUnused(unused) && !vm.volumes[key]) admin.reattach(vm.vmId, unused, key);
    }
  };
  const isNeedless = keys.some((key) => !isForeign(reading, key));
  return list ? [{ text: `detach ${list} for now`, act, afterwards, isNeedless }] : [];
}
