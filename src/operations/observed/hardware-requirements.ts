/**
 * Checks the hardware of a machine before each installation. The names of its disks and ports can differ from those in
 * the stack file: `/dev/sda` can be the boot stick or a data disk.
 * Source: github.com/siderolabs/talos, v1.14.1: cmd/installer/pkg/install/install.go (`Force`, which machined always sets,
 * wipes any disk) and pkg/machinery/resources/block/discovered_volume.go.
 */

import { cliWithoutStack } from "../../config/command-name.ts";
import { canTakeName, namesCanChange } from "../../model/disk-names.ts";
import { documentsOf } from "../../talos/config/configuration-diff.ts";
import { userVolumeDocument } from "../../talos/config/disk-volumes.ts";
import type { GateNode, InstallDisk } from "../clients/cluster-nodes.ts";
import type { NodeAddress, Talosctl } from "../clients/talosctl.ts";
import { configuredDisk, isStrayUsbDisk, isWritable, selectedDisks, selects } from "./install-disk.ts";
import { type KeptSystem, readKeptSystem } from "./kept-system.ts";
import { stableInstallDisk } from "./stable-selectors.ts";
import { wantedVolumesIn } from "./storage/desired-volumes.ts";
import { describeDisk, listDisks, mayBeSwapped, readDisks, type SeenDisk, wipeHint } from "./storage/disk-contents.ts";
import { overwriteProblem, usedDiskProblem } from "./storage/volume-disks.ts";

export interface Inspection {
  /** Why an installation would erase data, fail, or leave the machine without a network. @default it can begin */
  problem?: string;
  /** Text for the user about the disk that will have Talos: `installs Talos on /dev/sda (…)`. @default unknown */
  disk?: string;
  /**
   * Set if Talos is already on another disk than `installDisk` selects. That is only a problem for a new node, because
   * a deployed one has run from that disk before.
   */
  misplaced?: string;
  /** The Talos on its disk, if that is not the planned system. @default none */
  kept?: KeptSystem;
}

/**
 * Checks the bond, the firmware and the install disk of a machine before it gets its configuration.
 * @param at where the machine waits
 * @param configuration the node's next machine configuration, which has the install disk of a VM or of a node in the
 * setting `kept.nodes`. @default a node in `kept.nodes` is refused if it needs an installation
 * @throws Error if the machine does not answer, or has not read its disk
 */
export async function inspectMachine(
  node: GateNode,
  at: NodeAddress,
  talosctl: Talosctl,
  configuration = "",
): Promise<Inspection> {
  const problem = (await bondProblem(node, at, talosctl)) ?? (await firmwareProblem(node, at, talosctl));
  const found: Inspection = problem ? { problem } : await inspectDisk(node, at, talosctl, configuration);
  const kept = found.problem ? undefined : await readKeptSystem(node, at, talosctl);
  if (!kept?.difference) return found;
  if (kept.problem) return { problem: kept.problem };
  const upgrade = `it ${kept.difference}, so \`up\` then installs the planned system`;
  return { ...found, kept, disk: found.disk ? `${found.disk}; ${upgrade}` : upgrade };
}

export async function unfitProblem(node: GateNode, at: NodeAddress, talosctl: Talosctl): Promise<string | undefined> {
  return (await inspectMachine(node, at, talosctl)).problem;
}

export function keptProblem(name: string): string {
  return `a kept node ignores \`installDisk\` and can get another host name; remove ${name} from \`kept.nodes\` first`;
}

async function bondProblem({ bondLinks }: GateNode, at: NodeAddress, talosctl: Talosctl) {
  if (!bondLinks) return undefined;
  const links = await talosctl.links(at);
  if (links.flat().some((name) => bondLinks.some((link) => link.toLowerCase() === name.toLowerCase())))
    return undefined;
  return `its machine has no port of \`bond.links\`; available: ${links.map((link) => link.slice(0, 2).join(" ")).join(", ")}`;
}

/**
 * Returns a problem if the firmware's Secure Boot state differs from `secureBoot`. Talos would install a signed system
 * without Secure Boot too, and seal its TPM keys to that state (PCR 7).
 * Source: github.com/siderolabs/talos, v1.14.1: internal/pkg/encryption/keys/tpm2.go, controllers/runtime/security_state.go.
 */
async function firmwareProblem({ secureBoot }: GateNode, at: NodeAddress, talosctl: Talosctl) {
  if (secureBoot === undefined) return undefined;
  const [state] = await talosctl.listFromAny(at, "securitystate");
  if (!state) throw new Error("Talos has not reported whether it uses Secure Boot");
  if ((state.spec.secureBoot === true) === secureBoot) return undefined;
  if (!secureBoot)
    return "its firmware enforces Secure Boot, and would not start the unsigned system; set `secureBoot: true`, or turn Secure Boot off";
  // Accept a machine with an encrypted user or raw volume, whose key may only work without Secure Boot. `status`
  // reports the node later instead.
  const volumes = await talosctl.volumes(at);
  if (volumes.some(({ format, label }) => format.startsWith("luks") && /^[ur]-/.test(label))) return undefined;
  return (
    "its firmware does not enforce Secure Boot, and turning it on later would lock every volume with a key in the TPM; " +
    "enroll the keys and turn it on (docs/patches.md#secure-boot-and-tpm), or set `secureBoot: false`"
  );
}

async function inspectDisk(
  node: GateNode,
  at: NodeAddress,
  talosctl: Talosctl,
  configuration: string,
): Promise<Inspection> {
  const { name, installDisk, isKept } = node;
  const wanted = installDisk && !isKept ? installDisk : configuredDisk(configuration);
  const isVm = !installDisk && !isKept;
  // Skip the check for a VM with Orrery's own selector, which can only match the VM's system disk.
  if (isVm && (!wanted || (typeof wanted === "object" && wanted.busPath))) return {};
  const disks = await readDisks(at, talosctl);
  const command = (args: string): string =>
    `${cliWithoutStack("talosctl")} -n ${at.leasedAddress ?? at.address} ${args} --insecure`;
  const checkVolumes = (system: SeenDisk, disk: string): Inspection => {
    const documents = configuration
      ? documentsOf(configuration)
      : (node.userVolumes ?? []).map((volume) => userVolumeDocument(volume, false));
    const volumes = wantedVolumesIn(documents);
    const problem =
      overwriteProblem(volumes.values(), disks, command) ?? usedDiskProblem(volumes, disks, system, command);
    return problem ? { problem } : { disk };
  };
  const stableHint = (disk: SeenDisk): string =>
    installDisk && !isKept && mayBeSwapped(wanted, disk, disks)
      ? `; its stable selector is \`installDisk: ${stableInstallDisk(disk, disks)}\``
      : "";
  // After a reset, or on a disk that was written from an image, Talos is installed and erases nothing.
  const system = disks.find(({ hasTalos }) => hasTalos);
  if (system) {
    const other = wanted && !selects(wanted, system) ? ", which `installDisk` does not select" : "";
    const found = checkVolumes(system, `Talos stays on ${describeDisk(system)}${other}${stableHint(system)}`);
    const misplaced = other && installDisk && !isKept && misplacedProblem(installDisk, system, disks);
    return misplaced ? { ...found, misplaced } : found;
  }
  if (disks.length === 0 && (await talosctl.isContainer(at))) return {};
  if (!wanted) return { problem: keptProblem(name) };
  const [target, ...others] = selectedDisks(wanted, disks);
  if (!target)
    return isVm ? {} : { problem: `\`installDisk\` selects no writable disk; ${otherDiskHint(node, disks)}` };
  if (!target.contents) throw new Error(`Talos has not read ${target.dev_path}; if that lasts, check the disk`);
  const several = others.length > 0 ? `, the first of ${others.length + 1} matching disks` : "";
  if (target.contents.length === 0) {
    const alternatives = disks.filter((disk) => disk !== target && isWritable(disk) && !disk.isBootMedium);
    if (!isStrayUsbDisk(wanted, target, alternatives))
      return checkVolumes(target, `installs Talos on ${describeDisk(target)}${several}${stableHint(target)}`);
    return {
      problem: `the installation would erase ${describeDisk(target)}${several}, a USB disk that \`installDisk\` does not identify and that can hold data which Talos does not recognize; unplug it, or ${otherDiskHint(node, disks)}`,
    };
  }
  const wipe = mayBeSwapped(wanted, target, disks)
    ? `${namesCanChange}, so`
    : `${wipeHint(target, command)}; otherwise`;
  const next = target.isBootMedium ? ", which is a boot medium;" : `; ${wipe}`;
  return {
    problem: `the installation would erase ${describeDisk(target)}${several}${next} ${otherDiskHint(node, disks)}`,
  };
}

/**
 * Reports a Talos installation on another disk than `installDisk` selects. A disk image on a USB stick or an SD card
 * counts as installed, and the stick can also take the device name of the intended disk.
 */
function misplacedProblem(wanted: InstallDisk, system: SeenDisk, disks: readonly SeenDisk[]): string | undefined {
  const [target] = selectedDisks(wanted, disks);
  if (!target || (canTakeName(system.dev_path, wanted) && system.transport !== "usb")) return undefined;
  return (
    `Talos is already on ${describeDisk(system)}, and would stay there instead of moving to ${describeDisk(target)}; ` +
    `to keep it there, set \`installDisk: ${stableInstallDisk(system, disks) ?? system.dev_path}\`; to move it, take that ` +
    "disk out or erase it, and boot the ISO, or write a board's disk image to the new disk"
  );
}

function otherDiskHint({ name, installDisk, isKept }: GateNode, disks: readonly SeenDisk[]): string {
  const remove = `remove ${name} from \`kept.nodes\``;
  if (!installDisk && !isKept)
    return `${remove} if it is there, and run \`replace\`, which selects the VM's system disk`;
  return `${isKept ? `${remove}, and ` : ""}select one of the machine's disks:${listDisks(disks)}`;
}
