/** Decides whether a VM can be updated, and whether that interrupts its node. Pure functions. */
import { cliWithoutStack, correctionHint } from "../../../config/command-name.ts";
import type { ObservedNode } from "../../../model/observed.ts";
import { removedDisks } from "../../../proxmox/vms/disk-order.ts";
import {
  devicesDiffer,
  disksGrow,
  driveMoveProblem,
  hardwareDiffers,
  hardwareIsOutdated,
  isPodVolume,
  migrationProblem,
  tpmProblem,
} from "../../../proxmox/vms/vm-changes.ts";
import { obstacleOf } from "../../../proxmox/vms/vm-holds.ts";
import { restartingInputs } from "../../../proxmox/vms/vm-restarts.ts";
import { movedVolumes, type VmValues } from "../../../proxmox/vms/vm-volumes.ts";
import type { Rejection } from "./update-blockers.ts";
import type { VmUpdate } from "./vm-update.ts";

/** The name of the stack, and its storages. */
export type Site = Parameters<typeof migrationProblem>[2];

interface Whereabouts {
  /** The deployed node, with the current host of its VM; undefined if the state lacks the node. */
  deployed: ObservedNode | undefined;
  /** True if the stored host and the planned host have different Proxmox VE API endpoints. */
  isAtOtherEndpoint: boolean;
}

/** Returns why Pulumi's provider cannot update the VM from its stored state. @param inputs of the previous update */
export function stateRejection(
  inputs: VmValues | undefined,
  { stack, old, isImported }: VmUpdate,
  { deployed, isAtOtherEndpoint }: Whereabouts,
): Rejection | undefined {
  // Orrery never plans a move to a host with another API endpoint. So the stored host is wrong: it comes from
  // `pulumi up --refresh`, whose result the program does not see.
  if (isAtOtherEndpoint) {
    const reason = `a refresh at a former endpoint has mistaken the VM "${old.name}" on ${old.nodeName} for it; ${correctionHint(stack)}`;
    return { part: "VM", reason };
  }
  const obstacle = obstacleOf(deployed, stack);
  if (obstacle) return { part: "VM", reason: obstacle };
  // After a failed storage move, the state has the planned outputs with the previous inputs. If the VM was left off,
  // refuse, because the health checks would wait for its node.
  const isLeftOff = old.started !== false && deployed?.live?.isRunning === false;
  if (!isLeftOff || isImported || movedVolumes(inputs, old).length === 0) return undefined;
  const reason = `its VM is off after an unfinished move to another storage; run \`${cliWithoutStack("pulumi")} refresh -s ${stack}\` first`;
  return { part: "storage", reason };
}

/**
 * Returns the change that the provider or Proxmox VE cannot make.
 * @param fileId the image in the VM's drive during the update; undefined if it is that of the state
 */
export function changeRejection(
  node: string,
  { stack, old, next, isImported }: VmUpdate,
  fileId: string | undefined,
  site: Site,
): Rejection | undefined {
  return [
    { part: "TPM", reason: tpmProblem(old.tpmState, next.tpmState) },
    { part: "storage", reason: isImported ? undefined : driveMoveProblem(node, old, next, stack) },
    { part: "host", reason: migrationProblem(fileId ? { ...old, cdrom: { fileId } } : old, next, site) },
  ].find((each): each is Rejection => Boolean(each.reason));
}

/** Returns the interfaces of the data disks that an update removes. */
export function removedDataDisks({ old, next, isImported }: VmUpdate): string[] {
  if (isImported) return [];
  // After a refresh, the outputs also have the volumes of pods. The system disk is only removed when its node is
  // replaced.
  return removedDisks(old, next)
    .filter((disk) => disk.interface !== "scsi0" && !isPodVolume(disk.pathInDatastore))
    .map((disk) => disk.interface);
}

/**
 * Returns the effect of a VM update on its node. The provider restarts VMs with changed hardware if it is allowed to. A
 * live migration counts too, because a guest can crash when it moves to a host with another CPU.
 */
export function effectOf(inputs: unknown, update: VmUpdate): "restarts" | "loses its network" | "moves" | undefined {
  const { old, next } = update;
  if (old.started === false) return undefined;
  if (next.rebootAfterUpdate === true && changesHardware(inputs, update)) return "restarts";
  if (devicesDiffer(old.networkDevices, next.networkDevices)) return "loses its network";
  return old.nodeName === next.nodeName ? undefined : "moves";
}

/** Describes for a preview what an update does to a node that keeps running. */
export function describeWithoutRestart(inputs: unknown, update: VmUpdate): string | undefined {
  const { old, next, isImported } = update;
  const effect = effectOf(inputs, update);
  if (effect === "moves") return `host ${old.nodeName} -> ${next.nodeName}, with a live migration`;
  if (effect) return "NIC, with a few seconds without network";
  // A VM that is off starts with its new hardware.
  if (old.started !== false && changesHardware(inputs, update)) {
    const reason = isImported ? "is imported" : "has no guest agent that could shut it down";
    return `hardware, from the next power cycle on, because the VM ${reason}`;
  }
  // Source: github.com/siderolabs/talos, internal/app/machined/pkg/controllers/block/volume_manager.go: partitions
  // that are in use do not grow.
  return disksGrow(old.disks, next.disks) ? "a larger disk, which Talos uses after its next reboot" : undefined;
}

/** Returns whether an update changes hardware that needs a restart. */
function changesHardware(inputs: unknown, { old, next, config, isImported }: VmUpdate): boolean {
  // Imported VMs have their own comparison: their inputs lack the provider's defaults, and most of their hardware is
  // ignored.
  if (isImported && next.rebootAfterUpdate !== true) return hardwareIsOutdated(old, next);
  const actual = config.isKnown && devicesDiffer(old.disks, next.disks) ? config.value : undefined;
  return hardwareDiffers(inputs, next) || restartingInputs(old, next, actual).length > 0;
}
