/** Derives the entries of `overrides` and `metal` from running nodes. Pure functions. */
import { schematicId } from "../../components/talos-image/schematic.ts";
import type { Release } from "../../config/index.ts";
import { isObject } from "../../config/is-object.ts";
import { listAt, type Plain, settingAt } from "../../machines/config/stack-patches.ts";
import { releaseExtensions } from "../../machines/nodes/node-extensions.ts";
import type { FoundNode } from "./describe-network.ts";

/** Returns the settings of a VM, or of a bare-metal machine without its suffix. */
export function describeNode(node: FoundNode, release: Release): Plain {
  const { name, role, link, vm, image } = node;
  const addresses = link.addresses.map(({ address }) => address);
  const common = { addresses, ...extensionsOf(node, release) };
  if (vm) {
    const { vmId, host, cores, sockets, memoryMiB, disksGiB } = vm;
    const sizes = { cores, ...(sockets ? { sockets } : {}), memoryMiB };
    const [diskGiB, ...dataDisksGiB] = disksGiB;
    const disks = { diskGiB, ...(dataDisksGiB.length > 0 ? { dataDisksGiB } : {}) };
    return { name, imported: true, vmId, macAddress: link.macAddress, host, ...sizes, ...disks, ...common };
  }
  const secureBoot = image.secureBoot === hasSecureBoot(release) ? undefined : image.secureBoot;
  return {
    name,
    role,
    ...link.settings,
    ...common,
    installDisk: installDiskOf(node),
    secureBoot,
    overlay: image.overlay,
  };
}

/** Returns why the first upgrade to the image of a release could break a node. */
export function imageProblem({ name, vm, image, main }: FoundNode, release: Release): string | undefined {
  const installed = [...(image.kernelArguments ?? []), ...listAt<string>(main, "machine.install.extraKernelArgs")];
  const missing = installed.filter((argument) => !release.kernelArguments.includes(argument));
  if (missing.length > 0) {
    const shown = missing.map((argument) =>
      /token|secret|passw/i.test(argument) ? argument.replace(/=.*/, "=...") : argument,
    );
    return `${name} would lose kernel arguments; add them to kernelArguments: ${shown.join(" ")}`;
  }
  // After an upgrade, a node starts with its previous configuration, which can name its link or rely on cloud-init.
  const renaming = release.kernelArguments.find((each) => each.startsWith("net.ifnames=") && !installed.includes(each));
  if (renaming) return `${renaming} could rename the links of ${name}; remove it from kernelArguments`;
  if (vm && ![release.platform, "container"].includes(image.platform)) {
    return `${name} is installed for the platform ${image.platform}, and could lose its address with another one; set platform to ${image.platform}`;
  }
  if (!vm || image.secureBoot === hasSecureBoot(release)) return undefined;
  return `${name} is installed ${image.secureBoot ? "with" : "without"} Secure Boot; set image.secureBoot to ${image.secureBoot}`;
}

/** Returns what the user must check before the first `up`. */
export function nodeWarnings({ name, vm, link, image }: FoundNode): string[] {
  const { schematic, extensions, kernelArguments } = image;
  const plain = schematicId({ extraKernelArguments: [], officialExtensions: extensions, extensionImages: [] });
  const address = link.addresses.find((each) => !each.address.includes(":"))?.address;
  return [
    link.settings.dhcp && `${name} has ${address} from DHCP and must keep it: reserve it in the DHCP server`,
    vm && vm.name !== name && `the first \`up\` renames VM ${vm.vmId} from ${vm.name} to ${name}, the name of its node`,
    schematic &&
      !kernelArguments &&
      schematic !== plain &&
      `${name} runs the schematic ${schematic}, of which it only reports the extensions: if that has kernel arguments or an overlay, add them before the first \`up\``,
  ].filter((text) => typeof text === "string");
}

function hasSecureBoot({ image }: Release): boolean {
  return image.source === "factory" && image.secureBoot === true;
}

/** A node keeps exactly its extensions. With a further one, such as the guest agent, it might not finish its boot. */
function extensionsOf({ image: { extensions } }: FoundNode, release: Release): Plain {
  const inherited = releaseExtensions(release);
  const hasAll = inherited.every((name) => extensions.includes(name));
  const own = extensions.filter((name) => !hasAll || !inherited.includes(name));
  return { ...(hasAll ? {} : { releaseExtensions: false }), ...(own.length > 0 ? { extensions: own } : {}) };
}

function installDiskOf({ main, systemDisk }: FoundNode): unknown {
  const selector = settingAt(main, "machine.install.diskSelector");
  const keys = ["model", "serial", "wwid", "busPath", "type", "size"];
  const given = isObject(selector) ? Object.keys(selector) : [];
  if (given.length > 0 && given.every((key) => keys.includes(key))) return selector;
  const disk = settingAt(main, "machine.install.disk");
  // A stable name is better than the current one. The configuration of a machine that was written from an image can name any disk.
  return String(disk).startsWith("/dev/disk/") ? disk : (systemDisk ?? disk);
}
