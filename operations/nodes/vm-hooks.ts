/**
 * Hooks for updates of VMs: disks only change while no volumes of pods are attached, and one node at a time restarts or
 * loses its network. Other changes are not delayed.
 */

import * as pulumi from "@pulumi/pulumi";
import { cli } from "../../config/command-name.ts";
import { correctionHint } from "../../config/program-hints.ts";
import type { DeployedNode } from "../../facts/facts.ts";
import type { ApartRule } from "../../machines/proxmox/ha-apart-rule.ts";
import type { HaMembership } from "../../machines/proxmox/ha-membership.ts";
import {
  devicesDiffer,
  disksGrow,
  driveMoveProblem,
  type HostInterface,
  hardwareDiffers,
  hardwareIsOutdated,
  isEmptied,
  migrationProblem,
  mtuProblem,
  tpmProblem,
  wasOnlyRead,
} from "../../machines/proxmox/vm-changes.ts";
import type { VmAddress, VmConfig } from "../../machines/proxmox/vm-control.ts";
import { isBootImage, noImage, type VmDrives } from "../../machines/proxmox/vm-drive.ts";
import { obstacleOf } from "../../machines/proxmox/vm-holds.ts";
import { revertedSettings } from "../../machines/proxmox/vm-kept.ts";
import { changedVmValues } from "../../machines/proxmox/vm-values.ts";
import { previewHook, resourceHook, valuesLog } from "../hooks/hooks.ts";
import type { NodeOperations } from "./node-operations.ts";

interface VmGates {
  /** Runs a part of a hook. */
  step: (work: (operations: NodeOperations) => Promise<void>) => Promise<void>;
  /** Must be called after a failure of the provider. */
  end: () => Promise<void>;
  /** Returns whether a change of its disks can drain a node; undefined if that is unknown. */
  drainsForDisks: (node: string) => Promise<boolean | undefined>;
  machineOf: (node: string) => pulumi.Resource | undefined;
  /** Reports in a preview what would block the drain of a node. @default not reported */
  describeDrain?: (node: string) => Promise<void>;
  /** Returns whether a VM keeps the hardware that another tool has given it. @default none does */
  isImported?: (node: string) => boolean;
  /** Returns a node with the current host of its VM. @default unknown */
  deployedNode?: (node: string) => DeployedNode | undefined;
  /** Returns whether two hosts have different endpoints. @default none have */
  areSeparate?: (hosts: string[]) => boolean;
  site: Parameters<typeof migrationProblem>[2];
  drives: VmDrives;
  apartRule: Pick<ApartRule, "allowMove">;
  haMembership: Pick<HaMembership, "keep">;
  /** Returns the configuration of a VM, with its pending changes. */
  configOf: (vm: VmAddress) => Promise<VmConfig>;
  /** Returns the ID of the cluster's boot image on a host. */
  bootImageOn: (host: string) => string | undefined;
  /** Returns the network interfaces of a host. */
  interfacesOf: (host: string) => Promise<HostInterface[]>;
}

type Machine = Record<string, unknown> | undefined;

export function vmHooks(name: string, gates: VmGates): pulumi.ResourceHookBinding {
  const { step } = gates;
  // Gates that a node has passed, in order.
  const entered = new Map<string, (() => Promise<void>)[]>();
  const leave = async (node: string) => {
    const exits = entered.get(node) ?? [];
    entered.delete(node);
    const errors: unknown[] = [];
    for (const exit of exits.reverse()) await exit().catch((error: unknown) => errors.push(error));
    if (errors.length > 0) throw errors[0];
  };
  const enter = async (
    { name: node, newInputs, oldInputs, oldOutputs }: pulumi.ResourceHookArgs,
    operations: NodeOperations,
  ) => {
    const [old, next] = [currentState(node, oldOutputs, gates), newInputs as Machine];
    const rejection = await rejectionOf(node, old, next, gates);
    if (rejection) throw new Error(`${node} was not changed: ${rejection.reason}`);
    const drive = await driveFor(node, old, next, gates);
    if (drive?.needed !== undefined) await gates.drives.insert(drive.vm, drive.needed);
    const exits: (() => Promise<void>)[] = [];
    entered.set(node, exits);
    const allowMove = async () => {
      if (old?.nodeName === next?.nodeName) return;
      await gates.apartRule.allowMove(Number(old?.vmId), String(next?.nodeName));
      exits.push(await gates.haMembership.keep(Number(old?.vmId), String(old?.nodeName)));
    };
    if (await operations.empty(node, Number(old?.vmId))) return allowMove();
    try {
      if (devicesDiffer(old?.disks, next?.disks)) {
        await operations.diskGate.before(node);
        exits.push(() => operations.diskGate.after(node));
      }
      const effect = effectOf(oldInputs, old, next);
      if (effect) {
        await operations.changes.beforeMachine(node, effect === "restarts");
        exits.push(() => operations.changes.after(node));
      }
      await allowMove();
    } catch (error) {
      await leave(node);
      throw error;
    }
  };
  const finish = async ({ name: node, newInputs, oldOutputs, newOutputs }: pulumi.ResourceHookArgs) => {
    await leave(node);
    if (!wasOnlyRead(oldOutputs, newOutputs, newInputs)) return;
    throw new Error(
      `the VM of ${node} still has other cores, memory, disks or devices than the stack file, because an earlier change has failed or another tool has changed it; run \`up\` again`,
    );
  };
  const before = resourceHook(`${name}-disks`, (args) => step((operations) => enter(args, operations)));
  const after = resourceHook(`${name}-disks-changed`, (args) => step(() => finish(args)));
  // No other hook runs after a failed update.
  const failed = new pulumi.ErrorHook(`${name}-disks-failed`, async ({ name: node }) => {
    await step(() => leave(node).finally(gates.end));
    return false;
  });
  const isPreview = pulumi.runtime.isDryRun();
  return {
    beforeUpdate: [isPreview ? describeChanges(name, gates) : before],
    afterUpdate: [after],
    onError: [failed],
  };
}

/** Returns the state of a VM. One that was started after a refresh has stored it as off must still pass the gate. */
function currentState(node: string, outputs: Machine, { deployedNode }: VmGates): Machine {
  const { live, isEmptied } = deployedNode?.(node) ?? {};
  return live?.isRunning && !isEmptied ? { ...outputs, started: true } : outputs;
}

function addressOf(outputs: Machine): VmAddress {
  return { vmId: Number(outputs?.vmId), host: String(outputs?.nodeName) };
}

/**
 * Returns what the drive of a VM contains, which the state does not know, and what an update needs instead: the boot image
 * for an empty system disk, and none for the migration of an installed node. Undefined if the drive does not matter.
 */
async function driveFor(node: string, old: Machine, next: Machine, { drives, bootImageOn, deployedNode }: VmGates) {
  const vm = addressOf(old);
  if (isEmptied(old ?? {}) && next?.started !== false) return { vm, needed: bootImageOn(vm.host) };
  if (old?.nodeName === next?.nodeName) return undefined;
  const found = await drives.read(vm).catch(() => undefined);
  const isNeedless = isBootImage(found) && deployedNode?.(node)?.address !== undefined;
  return { vm, found, needed: isNeedless ? noImage : undefined };
}

/**
 * Returns the effect of a VM update on its node. The provider restarts VMs with changed hardware if it is allowed to. A
 * guest can crash when it moves to a host with another CPU.
 */
function effectOf(
  inputs: unknown,
  old: Machine,
  next: Machine,
): "restarts" | "loses its network" | "moves" | undefined {
  if (old?.started === false) return undefined;
  const isChanged = hardwareDiffers(inputs, next) || hardwareIsOutdated(old, next);
  if (next?.rebootAfterUpdate === true && isChanged) return "restarts";
  if (devicesDiffer(old?.networkDevices, next?.networkDevices)) return "loses its network";
  return old?.nodeName === next?.nodeName ? undefined : "moves";
}

/** Returns the part of a VM that cannot change, and why; undefined if the update can succeed. */
async function rejectionOf(node: string, old: Machine, next: Machine, gates: VmGates) {
  const { site, interfacesOf, deployedNode } = gates;
  // No plan moves a VM to another group, but the plan does not know the result of `pulumi up --refresh`.
  if (gates.areSeparate?.([String(old?.nodeName), String(next?.nodeName)])) {
    const reason = `a refresh at a former endpoint has mistaken the VM "${old?.name}" on ${old?.nodeName} for it; ${correctionHint(site.stack)}`;
    return { part: "VM", reason };
  }
  const obstacle = obstacleOf(deployedNode?.(node), site.stack);
  if (obstacle) return { part: "VM", reason: obstacle };
  const networks = [old?.networkDevices, next?.networkDevices] as const;
  const interfaces = devicesDiffer(...networks) ? await interfacesOf(String(next?.nodeName)).catch(() => []) : [];
  const drive = await driveFor(node, old, next, gates);
  const fileId = drive?.needed ?? drive?.found;
  const read = () => gates.configOf(addressOf(old));
  // The provider reports a VM that cannot be read.
  const reverted = await revertedSettings(old, next, gates.isImported?.(node) === true, read).catch(() => []);
  const outdated = `the provider would revert changes in Proxmox VE (${reverted.join(", ")}); run \`${cli("pulumi")} refresh -s ${site.stack}\` first`;
  return [
    { part: "hardware", reason: reverted.length > 0 ? outdated : undefined },
    { part: "TPM", reason: tpmProblem(old?.tpmState, next?.tpmState) },
    { part: "storage", reason: gates.isImported?.(node) ? undefined : driveMoveProblem(node, old, next, site.stack) },
    { part: "host", reason: migrationProblem(fileId ? { ...old, cdrom: { fileId } } : old, next, site) },
    { part: "network card", reason: mtuProblem(...networks, interfaces) },
  ].find(({ reason }) => reason);
}

function describeChanges(name: string, gates: VmGates): pulumi.ResourceHook {
  const reportValues = valuesLog(gates.machineOf);
  return previewHook(
    `${name}-machine-changes`,
    async ({ name: node, newInputs, oldInputs: stored, oldOutputs }) => {
      const [old, next] = [currentState(node, oldOutputs, gates), newInputs as Machine];
      reportValues(node, changedVmValues(old, next, stored));
      const rejection = await rejectionOf(node, old, next, gates);
      if (rejection) return `${rejection.part}, which \`up\` rejects: ${rejection.reason}`;
      const isImported = gates.isImported?.(node) === true;
      // The inputs of an import lack the provider's defaults, which would look like other hardware.
      const oldInputs = isImported ? newInputs : stored;
      if (effectOf(oldInputs, old, next) === "restarts") {
        await gates.describeDrain?.(node);
        return "hardware, with a drain and a restart";
      }
      const effect = describeWithoutRestart(oldInputs, old, next, isImported);
      const mayDrain = devicesDiffer(old?.disks, next?.disks) && (await gates.drainsForDisks(node)) !== false;
      if (mayDrain) await gates.describeDrain?.(node);
      return mayDrain ? `${effect ?? "disks"}, with a drain if its pods have volumes` : effect;
    },
    gates.machineOf,
  );
}

function describeWithoutRestart(inputs: unknown, old: Machine, next: Machine, isImported: boolean): string | undefined {
  const effect = effectOf(inputs, old, next);
  if (effect === "moves") return `host ${old?.nodeName} -> ${next?.nodeName}, with a live migration`;
  if (effect) return "network card, with a few seconds without network";
  // A VM that is off starts with its new hardware.
  if (old?.started !== false && (hardwareDiffers(inputs, next) || hardwareIsOutdated(old, next))) {
    const reason = isImported ? "is imported" : "has no guest agent that could shut it down";
    return `hardware, from the next power cycle on, because the VM ${reason}`;
  }
  // Source: github.com/siderolabs/talos, internal/app/machined/pkg/controllers/block/volume_manager.go: partitions
  // that are in use do not grow.
  return disksGrow(old?.disks, next?.disks) ? "a larger disk, which Talos uses after its next reboot" : undefined;
}
