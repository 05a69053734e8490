/**
 * Compares the Talos on the disk of a machine in maintenance mode with the planned system. A reset keeps Talos, and an
 * installed Talos skips its installer, so the node first starts with its old version, extensions and kernel arguments.
 * If the machine has booted from the network, the system on its disk only shows at its next reboot.
 * Source: github.com/siderolabs/talos, v1.14.1: `Install` in internal/app/machined/pkg/runtime/v1alpha1/v1alpha1_sequencer.go.
 */
import { kubernetesRange, minorNumber } from "../../config/compatibility.ts";
import { hasDocuments } from "../../talos/config/forms/versions.ts";
import type { GateNode, SystemGoal } from "../clients/cluster-nodes.ts";
import type { NodeAddress, Talosctl } from "../clients/talosctl.ts";
import { readBootSource } from "./boot-source.ts";
import { emptySchematic, schematicIn } from "./configured-versions.ts";
import { imageDifference } from "./running-differences.ts";
import { imageOf } from "./running-image.ts";
import type { RunningImage } from "./running-system.ts";

export interface KeptSystem {
  talos: string;
  /** Such as `runs Talos v1.14.1 instead of v1.14.2`. @default it is the planned system */
  difference?: string;
  /** Why the machine cannot get the planned system. @default it can */
  problem?: string;
}

/** Returns undefined if the machine has no Talos on a disk, or if the node's system is unknown. */
export async function readKeptSystem(
  node: GateNode,
  at: NodeAddress,
  talosctl: Talosctl,
): Promise<KeptSystem | undefined> {
  const { role, system } = node;
  if (!system || (await talosctl.listFromAny(at, "systemdisk")).length === 0) return undefined;
  const [[version], extensions] = await Promise.all([
    talosctl.listFromAny(at, "version"),
    talosctl.listFromAny(at, "extensions"),
  ]);
  if (!version) throw new Error("Talos has not reported its version");
  const talos = version.spec.version;
  const image = imageOf(extensions.map(({ spec }) => spec.metadata));
  const obstacle = keptTalosObstacle(talos, role, system);
  return {
    talos,
    difference: await keptDifference(node, { talos, image, at, disk: "kept" }, talosctl),
    problem: obstacle && keptTalosProblem(talos, obstacle, system),
  };
}

/** The system that a machine runs, before or after its first configuration. */
interface Seen {
  talos: string;
  image: RunningImage;
  at: NodeAddress;
  /** Whether Talos was already on its disk, or has been written by this run. @default unknown */
  disk?: "kept" | "written";
}

/** Returns how a new node's Talos differs, or may differ, from the planned system; undefined if it is the same. */
export async function keptDifference(
  { role, system, macAddresses }: GateNode,
  { talos, image, at, disk }: Seen,
  talosctl: Talosctl,
): Promise<string | undefined> {
  if (!system) return undefined;
  const wanted = schematicIn(system.installer);
  // Talos' own images have no schematic, so they count as the empty one.
  const isOther = wanted !== undefined && wanted !== (image.schematic ?? emptySchematic);
  const texts = [
    ...(talos === system.talos ? [] : [`runs Talos ${talos} instead of ${system.talos}`]),
    ...(isOther ? [imageDifference(image, system)?.text ?? "runs another image"] : []),
  ];
  if (texts.length > 0) return texts.join(", and ");
  // Without a schematic, a kept image can't be identified: the configuration that named its installer is gone.
  if (disk === "kept" && wanted === undefined) return "may run another image";
  // Skip the check of the boot source for a VM (no `macAddresses`), which always boots from its disk first.
  if (disk === "written" || !macAddresses) return undefined;
  const source = await readBootSource(at, talosctl);
  if (source === "elsewhere") return "has not booted from its disk, which can have another system";
  // Ignore an unknown boot source if etcd has two members: neither can reboot, and a doubt must not block the node.
  const canReboot = !(system.hasEtcdPair && role === "controlplane");
  return source === "unknown" && disk === "kept" && canReboot ? "may have another system on its disk" : undefined;
}

/** Returns why a node can't first boot the Talos version on its disk (`kept`), and be upgraded afterwards. */
export function keptTalosObstacle(
  kept: string,
  role: GateNode["role"],
  { talos, kubernetes, form, isNewCluster, hasEtcdPair }: Omit<SystemGoal, "installer" | "content">,
): string | undefined {
  if (hasEtcdPair && role === "controlplane")
    return "one of two control plane nodes cannot reboot into the planned system";
  const steps = minorNumber(talos) - minorNumber(kept);
  if (steps === 0) return undefined;
  if (Math.abs(steps) > 1) return `one upgrade cannot get to ${talos}`;
  if (steps < 0 && role === "controlplane" && !isNewCluster) return `etcd cannot go back to ${talos}`;
  if (hasDocuments(form) && !hasDocuments(kept)) return `it cannot read a configuration for ${talos}`;
  return kubernetesRange(kept)?.holds(kubernetes) === false
    ? `it does not support Kubernetes ${kubernetes}`
    : undefined;
}

/** Explains how to erase the old Talos by hand, because maintenance mode accepts neither a reset nor an upgrade. */
export function keptTalosProblem(kept: string, obstacle: string, { talos, isNewCluster }: SystemGoal): string {
  const other = isNewCluster && minorNumber(kept) < minorNumber(talos);
  return (
    `Talos ${kept} is still on its disk, and ${obstacle}; boot the machine from the image of Talos ${talos}, and select ` +
    "the reset in its boot menu, which erases that disk and all volumes on it" +
    (other ? `; or create the cluster with Talos ${kept}, and then upgrade it` : "")
  );
}
