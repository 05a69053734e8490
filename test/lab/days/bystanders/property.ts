/** The invariant of the days with bystanders: no command changes what belongs to them, or creates a second VM for a node. */
import { isDeepStrictEqual } from "node:util";
import type { Properties } from "../../../../src/lab/protocol/properties.ts";
import type { VmState } from "../../../../src/lab/proxmox/state.ts";
import { cloudInitAddresses } from "../../../../src/lab/proxmox/vm-config.ts";
import { identityOf } from "../../../../src/lab/proxmox/vm-identity.ts";
import { volumeIdOf } from "../../../../src/lab/proxmox/volumes.ts";
import { showCommands } from "../../../../src/lab/vyos/router.ts";
import type { WorldState } from "../../../../src/lab/world/state.ts";

/** The objects of the bystanders, other than the disks and rules that their size or comment marks. */
export interface Property {
  /** UUIDs of their VMs, including clones. */
  guests: string[];
  /** UUIDs of VMs that were restored with the option "unique", until the user confirms that they are nodes. */
  unconfirmed: string[];
  /** Lines on the router, without `set` and quotes. */
  lines: string[];
  /** VMs whose detached data disk the user gives up, with `allowDataLoss` or a destroy. @default none */
  givenUp?: number[];
}

/** Sizes of their disks: the provider would grow the first to the size of a data disk, and cannot shrink the second. */
export const foreignSizesGiB = { small: 6, large: 500 };

export const foreignComment = "by hand";

export const uuidOf = (vm: VmState): string => identityOf(vm).uuid;

export const vmsIn = ({ parts }: WorldState): VmState[] => Object.values(parts.proxmox?.vms ?? {});

export function isForeign({ guests, unconfirmed }: Property, vm: VmState): boolean {
  return [...guests, ...unconfirmed].includes(uuidOf(vm));
}

/** Returns the keys of the disks that a bystander has attached or detached: `scsi1`, `unused0`. */
export function handledDisks({ volumes }: VmState): string[] {
  return Object.keys(volumes).filter((key) => key.startsWith("unused") || isForeignSize(volumes[key]?.sizeGiB));
}

export function isForeignSize(sizeGiB = 0): boolean {
  return Object.values(foreignSizesGiB).includes(sizeGiB);
}

/** Returns what a command has done to the property of the bystanders. */
export function harmToBystanders(property: Property, before: WorldState, after: WorldState): string[] {
  return [changedGuests, changedDisks, changedRules, lostLines, twins].flatMap((check) =>
    check(property, before, after),
  );
}

function changedGuests(property: Property, before: WorldState, after: WorldState): string[] {
  const records = after.records.slice(before.records.length);
  return vmsIn(before)
    .filter((vm) => isForeign(property, vm))
    .flatMap(({ vmId, host, config: { name } }) => {
      const [old, now] = [guestIn(before, vmId), guestIn(after, vmId)];
      if (!old || !now || old.identity.uuid !== now.identity.uuid) return `a foreign VM was deleted: ${vmId} ${name}`;
      // The user has asked for the reboot of the host, which stops all its guests.
      const isRebooted = records.some(({ kind, subject }) => kind === "host.reboot" && subject === host);
      const excused = isRebooted ? ["status", "ha", "vm.shutdown", "vm.start"] : [];
      const parts = (Object.keys(old) as (keyof typeof old)[]).filter((key) => !isDeepStrictEqual(old[key], now[key]));
      // A restart leaves no difference.
      const events = records.filter(({ kind, subject }) => subject === `vm/${vmId}` && kind.startsWith("vm."));
      const changes = [...parts, ...events.map(({ kind }) => kind)].filter((each) => !excused.includes(each));
      return changes.length > 0 ? `a foreign VM was changed: ${changes.join(", ")} of ${vmId} ${name}` : [];
    });
}

/** Returns a VM with everything that hangs on its ID. */
function guestIn({ parts: { proxmox } }: WorldState, vmId: number) {
  const vm = proxmox?.vms[vmId];
  if (!proxmox || !vm) return undefined;
  const { host, status, config, volumes } = vm;
  const bridges: Properties[] = config.networkDevices ?? [];
  const firewall = proxmox.firewall[`vm/${vmId}`];
  return {
    ...{ identity: identityOf(vm), host, status, config, volumes, firewall },
    ha: proxmox.ha?.resources[`vm:${vmId}`],
    vnets: bridges.filter(({ bridge }) => `vnet/${bridge}` in proxmox.sdn.applied),
  };
}

function changedDisks(property: Property, before: WorldState, after: WorldState): string[] {
  const diskOf = (vm: VmState | undefined, key: string) =>
    vm?.volumes[key] && [uuidOf(vm), volumeIdOf(vm, key), vm.volumes[key].sizeGiB];
  return vmsIn(before)
    .filter((vm) => !isForeign(property, vm))
    .flatMap((vm) =>
      handledDisks(vm)
        .filter((key) => isForeignSize(vm.volumes[key]?.sizeGiB) || !property.givenUp?.includes(vm.vmId))
        .filter((key) => !isDeepStrictEqual(diskOf(vm, key), diskOf(after.parts.proxmox?.vms[vm.vmId], key)))
        .map((key) => {
          const kind = key.startsWith("unused") ? "detached" : "foreign";
          return `a ${kind} disk was changed or deleted: ${key} of VM ${vm.vmId}`;
        }),
    );
}

/** The rules of a node are deleted with its VM. */
function changedRules(property: Property, before: WorldState, after: WorldState): string[] {
  const left = vmsIn(after).filter((vm) => !isForeign(property, vm));
  const listsIn = ({ parts: { proxmox } }: WorldState): Record<string, { rules: Properties[] } | undefined> => ({
    ...proxmox?.securityGroups,
    ...Object.fromEntries(left.map(({ vmId }) => [`VM ${vmId}`, proxmox?.firewall[`vm/${vmId}`]])),
  });
  const foreignIn = (world: WorldState, list: string) =>
    listsIn(world)[list]?.rules.filter(({ comment }) => comment === foreignComment) ?? [];
  return Object.keys(listsIn(before))
    .filter((list) => !isDeepStrictEqual(foreignIn(before, list), foreignIn(after, list)))
    .map((list) => `a foreign firewall rule was changed or deleted: in ${list}`);
}

function lostLines({ lines }: Property, _before: WorldState, { parts }: WorldState): string[] {
  const configurations = Object.values(parts.routers ?? {}).flatMap((router) =>
    [router.running, router.saved].map((running) => showCommands({ ...router, running }).replaceAll("'", "")),
  );
  return lines
    .filter((line) => configurations.some((text) => !text.includes(`set ${line}\n`)))
    .map((line) => `a foreign router line was deleted: ${line}`);
}

/** A clone has the addresses of its node too, but is not that node. Cluster API finds a template by its tags. */
function twins({ guests }: Property, before: WorldState, after: WorldState): string[] {
  const known = vmsIn(before).map(uuidOf);
  const ours = vmsIn(after).filter((vm) => !guests.includes(uuidOf(vm)));
  const roleOf = ({ config }: VmState) => String(config.template ? config.tags : cloudInitAddresses(config));
  return ours
    .filter((vm) => !known.includes(uuidOf(vm)) && roleOf(vm) !== "")
    .flatMap((vm) =>
      ours
        .filter((other) => other !== vm && roleOf(other) === roleOf(vm))
        .map((other) => `a twin was created: VM ${vm.vmId} for VM ${other.vmId} ${other.config.name}`),
    );
}
