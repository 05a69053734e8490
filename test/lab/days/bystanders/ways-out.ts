/** Reads a refusal as its user does. A way out only counts if the message names the object that is in the way. */
import type { Properties } from "../../../../src/lab/protocol/properties.ts";
import type { VmState } from "../../../../src/lab/proxmox/state.ts";
import { volumeIdOf } from "../../../../src/lab/proxmox/volumes.ts";
import type { WorldState } from "../../../../src/lab/world/state.ts";
import { adviceIn } from "../conditions.ts";
import type { Command, Edit } from "../steps.ts";
import { createGuest, groupOf, type Scene, unusedId, vmOf, vnet } from "./acts.ts";
import { foreignComment, handledDisks, isForeign, isForeignSize, type Property, uuidOf, vmsIn } from "./property.ts";
import type { Removal } from "./steps.ts";

export interface Refusal {
  command: Command;
  message: string;
  world: WorldState;
  property: Property;
  /** Planned nodes by VM ID. */
  planned: Record<number, string>;
}

export interface WayOut {
  text: string;
  /** Work in Proxmox VE. @default none */
  act?: (scene: Scene) => unknown;
  /** @default none */
  edits?: (Edit | Removal)[];
  /** Commands that come before the refused one is repeated. @default none */
  commands?: Command[];
}

/** Returns the ways out that a refusal offers, the most specific first. */
export function waysOut(refusal: Refusal): WayOut[] {
  const ofObjects = [
    poolMembership,
    confirmation,
    deletion,
    otherId,
    otherSuffix,
    removal,
    disks,
    emptyDiskEntry,
    vnetGuests,
    groupRules,
  ];
  return [...ofObjects, conditions, upCommand, lostVm, movedVm, abandonment].flatMap((find) => find(refusal));
}

const names = (message: string, word: string | number) => new RegExp(`\\b${word}\\b`).test(message);

/** A VM that is restored with another ID is in no pool. */
function poolMembership({ message, world, property }: Refusal): WayOut[] {
  return [...message.matchAll(/pveum pool modify (\S+) --vms (\d+)/g)].flatMap(([line, poolId, id = ""]) => {
    const vm = world.parts.proxmox?.vms[id];
    if (!vm || property.guests.includes(uuidOf(vm))) return [];
    return { text: line, act: ({ admin }) => Object.assign(admin.vm(vm.vmId).config, { poolId }) };
  });
}

/** Only a VM that really is the node gets its identity. */
function confirmation({ message, world, property }: Refusal): WayOut[] {
  return [...message.matchAll(/qm set (\d+) [^`\n]*/g)].flatMap(([line, id = ""]) => {
    const vm = world.parts.proxmox?.vms[id];
    const [, uuid] = /--smbios1 '?uuid=([\w-]+)/.exec(line) ?? [];
    const [macAddress] = /(\w\w:){5}\w\w/.exec(line) ?? [];
    if (!vm || !uuid || !property.unconfirmed.includes(uuidOf(vm))) return [];
    return { text: line, act: ({ admin }) => admin.setIdentity(vm.vmId, { uuid, macAddress }) };
  });
}

/** A copy that the user has not confirmed can also be deleted by hand. */
function deletion({ message, world, property }: Refusal): WayOut[] {
  return vmsIn(world)
    .filter((vm) => property.unconfirmed.includes(uuidOf(vm)) && names(message, `VM ${vm.vmId} .*delete it`))
    .map(({ vmId }) => ({ text: `delete VM ${vmId}`, act: ({ admin }) => admin.delete(vmId) }));
}

function otherId({ message, world, property, planned }: Refusal): WayOut[] {
  return Object.entries(planned).flatMap(([id, node]) => {
    const set = `overrides.${node}.vmId`;
    const own = vmOf(world, property, node);
    // The refusal must name a restored VM, and ask for an unused ID if there is none.
    const isOffered = own ? own.vmId !== Number(id) && names(message, own.vmId) : message.includes("unused ID");
    const offers = (key: string) =>
      new RegExp(`overrides\\.${node}\\.${key}|\`${key}: \\S+\`( and \`[^\`]+\`)? under \`overrides\\.${node}\``).test(
        message,
      );
    if (!offers("vmId") || !isOffered) return [];
    const to = own?.vmId ?? Math.max(800, ...Object.keys(planned).map((each) => (Number(each) % 1000) + 1));
    const host = `overrides.${node}.host`;
    const edits = [{ set, to }, ...(offers("host") ? [{ set: host, to: own?.host }] : [])];
    return { text: `give ${node} the ID ${to}`, edits, commands: [{ run: "orrery up" }] };
  });
}

/** Only the pool `db` gets new nodes whose IDs a bystander can take. */
function otherSuffix({ message }: Refusal): WayOut[] {
  const [, taken] = /choose suffixes without (4\d)/.exec(message) ?? [];
  const edits = [{ set: "workers.db.firstSuffix", to: Number(taken) + 1 }];
  return taken ? [{ text: `avoid the suffix ${taken}`, edits }] : [];
}

/** A node is only given up if its VM is lost. */
function removal({ message, world, property, planned }: Refusal): WayOut[] {
  const offers = message.split("\n").filter((line) => /(remove|exchange) the node|suffixes without/.test(line));
  return Object.values(planned)
    .filter((node) => !vmOf(world, property, node) && offers.some((line) => names(line, node)))
    .map((remove) => ({ text: `give up ${remove}`, edits: [{ remove }], commands: [{ run: "orrery up" }] }));
}

/** The foreign disks go first, because one can have the interface of the detached one. */
function disks({ message, world, property }: Refusal): WayOut[] {
  const isNamed = (vm: VmState, key: string) => names(message, volumeIdOf(vm, key)) || names(message, key);
  return vmsIn(world)
    .filter((vm) => !isForeign(property, vm) && handledDisks(vm).some((key) => isNamed(vm, key)))
    .map(({ vmId, volumes, ...vm }) => ({
      text: `reassign the foreign disks of VM ${vmId}, and attach its own again`,
      async act(scene) {
        const keys = handledDisks({ vmId, volumes, ...vm });
        const foreign = keys.filter((key) => isForeignSize(volumes[key]?.sizeGiB));
        const target = await createGuest(scene, unusedId(scene));
        for (const key of foreign) scene.admin.reassign(vmId, key, target.vmId);
        for (const key of keys.filter((each) => !foreign.includes(each))) {
          if (scene.admin.vm(vmId).volumes.scsi1) scene.admin.reassign(vmId, key, target.vmId);
          else scene.admin.reattach(vmId, key, "scsi1");
        }
      },
    }));
}

/** Only the Orrery CLI can correct the state before the provider fails on it. The advice is in docs/troubleshooting.md. */
function emptyDiskEntry({ command, message }: Refusal): WayOut[] {
  if (!command.run.startsWith("pulumi") || !message.includes("Defined disk interface not supported")) return [];
  return [{ text: "correct the disks in the state", commands: [{ run: "orrery up", refresh: true }] }];
}

/** Only a destroy deletes the VNet, so no other command has a reason to refuse. */
function vnetGuests({ command, message, world, property }: Refusal): WayOut[] {
  if (!command.run.includes("destroy") || !names(message, vnet)) return [];
  const isConnected = ({ bridge }: Properties) => bridge === vnet;
  const users = vmsIn(world).filter((vm) => isForeign(property, vm) && vm.config.networkDevices?.some(isConnected));
  const ids = users.map(({ vmId }) => vmId).filter((vmId) => names(message, vmId));
  const act = ({ admin }: Scene) => {
    for (const vmId of ids) admin.vm(vmId).config.networkDevices[0].bridge = admin.state.bridges[0];
  };
  return ids.length > 0 ? [{ text: `connect VM ${ids.join(", ")} to another bridge`, act }] : [];
}

/** The same applies to the security group. */
function groupRules({ command, message }: Refusal): WayOut[] {
  if (!command.run.includes("destroy") || !message.includes(foreignComment) || !message.includes("cluster-102"))
    return [];
  const act = ({ admin }: Scene) => {
    const group = groupOf(admin);
    if (group) group.rules = group.rules.filter(({ comment }) => comment !== foreignComment);
  };
  return [{ text: "take the foreign rules out of the security group", act }];
}

function conditions({ message }: Refusal): WayOut[] {
  const commands = adviceIn(message);
  return commands.length > 0 ? [{ text: `run ${commands.map(({ run }) => run).join(", ")}`, commands }] : [];
}

function upCommand({ message }: Refusal): WayOut[] {
  return [...message.matchAll(/`[^`]*orrery up luna([^`]*)`/g)].map(([line, options = ""]) => ({
    text: `run ${line}`,
    commands: [{ run: "orrery up", refresh: options.includes("--refresh") }],
  }));
}

/** A command can also fail because a node is missing. */
function lostVm({ world, property, planned }: Refusal): WayOut[] {
  const lost = Object.values(planned).filter((node) => !vmOf(world, property, node));
  const commands: Command[] = [{ run: "orrery up", refresh: true }];
  return lost.length > 0 ? [{ text: `follow docs/lost-nodes.md for ${lost.join(", ")}`, commands }] : [];
}

/** A refresh during a maintenance stores the hosts to which VMs were migrated. */
function movedVm({ message, world }: Refusal): WayOut[] {
  const isMoved = world.records.some(({ kind }) => kind === "vm.migrate") && message.includes(".conf' does not exist");
  return isMoved ? [{ text: "follow docs/hosts.md", commands: [{ run: "orrery up", refresh: true }] }] : [];
}

/** A node that is lost on a host in maintenance cannot return. */
function abandonment({ command, message }: Refusal): WayOut[] {
  const isOffered = command.run === "orrery resume" && message.includes("--abandon");
  return isOffered ? [{ text: "abandon the maintenance", commands: [{ ...command, abandon: true }] }] : [];
}
