/**
 * Marks are the Proxmox VE tags in which commands record why a VM is off or on another host. Proxmox VE lists tags also
 * for the VMs of an offline host, and every machine that runs Orrery sees the same ones.
 */

const maintenancePrefix = "orrery-maintenance-";
const onBootTag = "orrery-start-at-boot";
const shutdownTag = "orrery-shutdown";

export interface Marks {
  /** Host that `maintain` has evacuated, and to which `resume` returns the VM. @default none */
  maintainedHost?: string;
  /** Whether `maintain` has disabled the start at boot. @default false */
  startsAtBoot?: boolean;
  /** Whether `shutdown` has stopped the VM. If its host starts it, the mark stays until `up` or `power-on`. @default false */
  isShutDown?: boolean;
}

export function isMark(tag: string): boolean {
  return tag.startsWith(maintenancePrefix) || tag === onBootTag || tag === shutdownTag;
}

/** @param hosts known host names, to restore their case, because tags are in lower case */
export function marksIn(tags: readonly string[], hosts: readonly string[]): Marks {
  const name = tags.find((tag) => tag.startsWith(maintenancePrefix))?.slice(maintenancePrefix.length);
  return {
    ...(name ? { maintainedHost: hosts.find((host) => host.toLowerCase() === name) ?? name } : {}),
    ...(tags.includes(onBootTag) ? { startsAtBoot: true } : {}),
    ...(tags.includes(shutdownTag) ? { isShutDown: true } : {}),
  };
}

/** Returns tags with changed marks. Marks that `changes` does not name are kept. */
export function withMarks(tags: readonly string[], changes: Marks): string[] {
  const { maintainedHost, startsAtBoot, isShutDown } = { ...marksIn(tags, []), ...changes };
  return [
    ...tags.filter((tag) => !isMark(tag)),
    ...(maintainedHost ? [`${maintenancePrefix}${maintainedHost.toLowerCase()}`] : []),
    ...(startsAtBoot ? [onBootTag] : []),
    ...(isShutDown ? [shutdownTag] : []),
  ].sort();
}

/** Parses the tags of a VM as the API returns them. */
export function tagsIn(text: unknown = ""): string[] {
  return String(text)
    .split(/[;, ]+/)
    .filter(Boolean);
}
