/** Derives the entries of `overrides` and `metal` from running nodes. Pure functions. */
import { isObject } from "../../../config/is-object.ts";
import { familyOf } from "../../../model/ranges.ts";
import { type Plain, settingAt } from "../../../talos/config/patches/stack-patches.ts";
import type { FoundNode } from "./found-nodes.ts";

/** Returns the settings of a VM, or of a bare-metal machine without its suffix. */
export function describeNode(node: FoundNode, hasOwnLinks: boolean): Plain {
  const { name, role, link, vm } = node;
  const common = { addresses: link.addresses.map(({ address }) => address), ownLinks: hasOwnLinks || undefined };
  if (vm) {
    const { vmId, host, cores, sockets, memoryMiB, disksGiB, networks } = vm;
    const sizes = { cores, ...(sockets ? { sockets } : {}), memoryMiB };
    const [diskGiB, ...dataDisksGiB] = disksGiB;
    const disks = { diskGiB, ...(dataDisksGiB.length > 0 ? { dataDisksGiB } : {}) };
    return { name, imported: true, vmId, macAddress: networks.net0?.macAddress, host, ...sizes, ...disks, ...common };
  }
  const port = hasOwnLinks ? { macAddress: link.portAddress || undefined, dhcp: link.settings.dhcp } : link.settings;
  return { name, role, ...port, ...common, installDisk: installDiskOf(node) };
}

/** Returns what the user must know before the first `up`. */
export function nodeWarnings({ name, vm, link, internalAddresses }: FoundNode): string[] {
  const address = link.addresses.find((each) => !each.address.includes(":"))?.address;
  const other = internalAddresses.find(
    (each) => !link.addresses.some((own) => familyOf(own.address) === familyOf(each)),
  );
  return [
    other &&
      `${name} only has ${other} in Kubernetes while it is in \`kept\`, because the node subnets lack this family; check whether the network plugin needs it`,
    link.settings.dhcp && `${name} has ${address} from DHCP and must keep it: reserve it in the DHCP server`,
    vm && vm.name !== name && `the first \`up\` renames VM ${vm.vmId} from ${vm.name} to ${name}, the name of its node`,
  ].filter((text) => typeof text === "string");
}

function installDiskOf({ main, systemDisk }: FoundNode): unknown {
  const selector = settingAt(main, "machine.install.diskSelector");
  const keys = ["model", "serial", "wwid", "busPath", "type", "size"];
  const given = isObject(selector) ? Object.keys(selector) : [];
  if (given.length > 0 && given.every((key) => keys.includes(key))) return selector;
  const disk = settingAt(main, "machine.install.disk");
  // A stable name is better than the current one. The configuration of a machine that was written from an image can name any disk.
  // A container has no disk.
  return String(disk).startsWith("/dev/disk/") ? disk : (systemDisk ?? disk ?? "/dev/sda");
}
