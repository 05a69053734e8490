/**
 * Checks the hardware of a machine that replaces another one, or has another disk. The names of its disks and ports can
 * differ from those in the stack file: without the failed disk, a data disk becomes `/dev/sda`.
 * Source: github.com/siderolabs/talos, v1.14.1: cmd/installer/pkg/install/install.go (`Force`, which machined always sets,
 * wipes any disk) and pkg/machinery/resources/block/discovered_volume.go.
 */

import { basename } from "node:path";
import { cli } from "../../config/command-name.ts";
import type { GateNode } from "../clients/cluster-nodes.ts";
import type { NodeAddress, Talosctl } from "../clients/talosctl.ts";
import { targetDisk } from "./install-disk.ts";

/** Returns why an installation would erase data, or leave the machine without a network. @param at where it waits */
export async function unfitProblem(node: GateNode, at: NodeAddress, talosctl: Talosctl): Promise<string | undefined> {
  return (await bondProblem(node, at, talosctl)) ?? diskProblem(node, at, talosctl);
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

async function diskProblem({ name, installDisk, isKept }: GateNode, at: NodeAddress, talosctl: Talosctl) {
  if (!installDisk && !isKept) return undefined;
  const all = await talosctl.volumes(at);
  // After a reset, Talos is still installed and erases nothing.
  if (all.some(({ label }) => label === "META")) return undefined;
  if (isKept || !installDisk) return keptProblem(name);
  const target = await targetDisk(at, installDisk, talosctl);
  const used = all.filter(({ disk, format, label }) => disk === target && format !== "gpt" && (format || label));
  // The disk of another operating system has an EFI partition.
  if (!target || used.length === 0 || used.some(({ format }) => format === "vfat")) return undefined;
  const command = (words: string) => `\`${cli("talosctl")} -n ${at.leasedAddress ?? at.address} ${words} --insecure\``;
  return (
    `the installation would erase ${target}, which has data (${used.map(({ format, label }) => label || format).join(", ")}); ` +
    `set \`installDisk\` to the empty disk in ${command("get discoveredvolumes")}, or erase this one with ${command(`wipe disk ${basename(target)}`)}`
  );
}
