/**
 * Hooks for updates of VMs: disks only change while no volumes of pods are attached, and one node at a time restarts or
 * loses its network. Other changes are not delayed. A gate is a check, with a drain if needed, that a node enters
 * before its change and leaves after it.
 */

import * as pulumi from "@pulumi/pulumi";
import { settingsPlace } from "../../../config/command-name.ts";
import { aboutThisStack } from "../../../config/hint-context.ts";
import { decided } from "../../../model/guards.ts";
import { observe } from "../../../model/observation.ts";
import type { ObservedNode } from "../../../model/observed.ts";
import { allowed, enforce, refused, unknown, type Verdict } from "../../../model/verdict.ts";
import type { VmRecord } from "../../../model/vm-record.ts";
import type { ProxmoxApi } from "../../../proxmox/api.ts";
import type { ApartRule } from "../../../proxmox/ha/anti-affinity.ts";
import type { HaMembership } from "../../../proxmox/ha/membership.ts";
import { removedDisks } from "../../../proxmox/vms/disk-order.ts";
import { describedDisks } from "../../../proxmox/vms/disk-ownership.ts";
import { deviceEntries } from "../../../proxmox/vms/host-devices.ts";
import { devicesDiffer, isEmptied, wasOnlyRead } from "../../../proxmox/vms/vm-changes.ts";
import { isBootImage, noImage, type VmDrives } from "../../../proxmox/vms/vm-drive.ts";
import { requireUnlocked } from "../../../proxmox/vms/vm-lock.ts";
import { changedVmValues, otherChangedVmValues } from "../../../proxmox/vms/vm-values.ts";
import { addressOf, type VmValues } from "../../../proxmox/vms/vm-volumes.ts";
import type { DiskEncryption } from "../../../talos/config/disk-key.ts";
import type { Progress } from "../../clients/progress.ts";
import type { DiskGate } from "../../gate/disk-gate.ts";
import type { NodeChanges } from "../../gate/node-changes.ts";
import { Lock } from "../../guards/lock.ts";
import { type Step, verdictLog, withPreflight } from "../../hooks/guard-hooks.ts";
import { hookLog, previewHook, resourceHook, valuesLog } from "../../hooks/hooks.ts";
import { observeConfig } from "../../observed/vm-devices.ts";
import { deleteDetached, detachedVolumes } from "./detached-disks.ts";
import type { DiskRemoval, DiskUse } from "./disk-use.ts";
import { lostDeviceWarnings } from "./removed-devices.ts";
import { findObstacle, type Rejection } from "./update-blockers.ts";
import {
  changeRejection,
  describeWithoutRestart,
  effectOf,
  removedDataDisks,
  type Site,
  stateRejection,
} from "./update-decisions.ts";
import type { VmUpdate } from "./vm-update.ts";

/** The operations that the hooks of VMs call for a running node. */
export interface VmOperations {
  diskGate: DiskGate;
  changes: Pick<NodeChanges, "beforeMachine" | "after">;
  /** Removes a node from the cluster and stops it, if `replace` erases its VM. Returns false otherwise. */
  empty: (node: string, vmId: number) => Promise<boolean>;
  progress: Progress | undefined;
}

export interface VmGates {
  /** Runs a hook's work as a step of the rollout, which can take the cluster lock. */
  step: (work: (operations: VmOperations) => Promise<void>) => Promise<void>;
  /** Ends the rollout, which releases the cluster lock. Must be called after Pulumi's Proxmox provider has failed. */
  end: () => Promise<void>;
  /** Returns whether a change of its disks can drain a node; undefined if that is unknown. */
  drainsForDisks: (node: string) => Promise<boolean | undefined>;
  /** Returns why a control plane node can never be interrupted: etcd has exactly two members. */
  pairProblem: (node: string) => Promise<string | undefined>;
  machineOf: (node: string) => pulumi.Resource | undefined;
  /** Reports in a preview what would block the drain of a node. */
  describeDrain: (node: string) => Promise<void>;
  /** Returns whether a VM keeps the hardware that another tool has given it. */
  isImported: (node: string) => boolean;
  /** Returns a node with the current host of its VM; undefined if the state lacks it. */
  deployedNode: (node: string) => ObservedNode | undefined;
  /** Returns the identity, disks and devices that Orrery has stored for a node's VM; undefined if it has none yet. */
  recordOf: (node: string) => VmRecord | undefined;
  /** Returns the inputs that are in `ignoreChanges` in this run, because the VM has devices added by hand. */
  keptInputs: (node: string) => readonly string[];
  /** The user's `allowDataLoss`. A removed disk's volume is only deleted if it is listed, as `<node>/<interface>`. */
  allowDataLoss: readonly string[];
  diskEncryption: DiskEncryption;
  /** Asks the node and Ceph whether they use the disks that an update detaches. */
  diskUse: (removal: DiskRemoval) => Promise<DiskUse[]>;
  /** Returns whether two hosts have different Proxmox VE API endpoints. */
  areSeparate: (hosts: string[]) => boolean;
  site: Site;
  drives: VmDrives;
  apartRule: Pick<ApartRule, "allowMove">;
  haMembership: Pick<HaMembership, "keep">;
  api: ProxmoxApi;
  /** Returns the ID of the cluster's boot image on a host. */
  bootImageOn: (host: string) => string | undefined;
}

type Machine = Record<string, unknown> | undefined;

/** Returns the hooks of a cluster's VMs. They check an update and enter the node's gates, and leave them afterwards. */
export function vmHooks(name: string, gates: VmGates): pulumi.ResourceHookBinding {
  const { step } = gates;
  // For each node, the functions that leave the gates that it has entered, in the order of entry.
  const entered = new Map<string, (() => Promise<void>)[]>();
  // Volumes of removed disks, by node.
  const detached = new Map<string, string[]>();
  const warn = hookLog("warn");
  const interruptions = new Lock();
  const leave = async (node: string) => {
    const exits = entered.get(node) ?? [];
    entered.delete(node);
    const errors: unknown[] = [];
    for (const exit of exits.reverse()) await exit().catch((error: unknown) => errors.push(error));
    if (errors.length > 0) throw errors[0];
  };
  const enter = async (args: pulumi.ResourceHookArgs, operations: VmOperations) => {
    const { name: node, newInputs = {}, oldInputs, oldOutputs } = args;
    const refusal = `${node} was not ${isEmptied(newInputs) ? "replaced" : "changed"}`;
    const unlocked = () => requireUnlocked(gates.api, addressOf(oldOutputs), refusal, operations.progress);
    await unlocked();
    const update = await updateOf(args, gates);
    const { old, next } = update;
    enforce(verdictOn(refusal, await rejectionOf(node, oldInputs, update, gates)));
    for (const warning of lostDeviceWarnings(node, update)) warn(warning.text, warning);
    const isGivenUp = (disk: string): boolean => gates.allowDataLoss.includes(`${node}/${disk}`);
    detached.set(node, detachedVolumes(update, isGivenUp));
    const drive = await driveFor(node, old, next, gates);
    if (drive?.needed !== undefined) await gates.drives.insert(drive.vm, drive.needed);
    const exits: (() => Promise<void>)[] = [];
    entered.set(node, exits);
    const allowMove = async () => {
      if (old.nodeName === next.nodeName) return;
      await gates.apartRule.allowMove(Number(old.vmId), String(next.nodeName));
      exits.push(await gates.haMembership.keep(Number(old.vmId), String(old.nodeName)));
    };
    if (await operations.empty(node, Number(old.vmId))) return allowMove();
    try {
      const effect = effectOf(oldInputs, update);
      if (effect) {
        // Check the VM's lock again after each wait, because a backup can begin while other nodes change, or during the
        // drain.
        const release = await interruptions.acquire();
        exits.push(async () => release());
        await unlocked();
      }
      if (devicesDiffer(old.disks, next.disks)) {
        await operations.diskGate.before(node);
        exits.push(() => operations.diskGate.after(node));
      }
      if (effect) {
        await operations.changes.beforeMachine(node, { isDrained: effect === "restarts" });
        exits.push(() => operations.changes.after(node));
      }
      if (exits.length > 0) await unlocked();
      await allowMove();
    } catch (error) {
      await leave(node);
      throw error;
    }
  };
  const finish = async ({ name: node, newInputs, oldOutputs, newOutputs }: pulumi.ResourceHookArgs) => {
    for (const warning of await deleteDetached(gates.api, addressOf(newOutputs), detached.get(node) ?? []))
      warn(warning);
    await leave(node);
    if (!wasOnlyRead(oldOutputs, newOutputs, newInputs)) return;
    throw new Error(
      `the VM of ${node} still has other cores, memory, disks or devices than ${settingsPlace()}, because an earlier change has failed or another tool has changed it; run \`up\` again`,
    );
  };
  const before = resourceHook(`${name}-disks`, (args) => step((operations) => enter(asKept(args, gates), operations)));
  withPreflight(before, (step) => earlyVerdict(asKept(step, gates), gates));
  const after = resourceHook(`${name}-disks-changed`, (args) => step(() => finish(asKept(args, gates))));
  // No other hook runs after a failed update, so this one leaves the gates and ends the rollout.
  const failed = new pulumi.ErrorHook(
    `${name}-disks-failed`,
    aboutThisStack(async ({ name: node }) => {
      await step(() => leave(node).finally(gates.end));
      return false;
    }),
  );
  const isPreview = pulumi.runtime.isDryRun();
  return {
    beforeUpdate: [isPreview ? describeChanges(name, gates) : before],
    afterUpdate: [after],
    onError: [failed],
  };
}

/**
 * Returns the hook's arguments with the VM's actual values for all ignored inputs (`keptInputs`), so that these don't
 * look changed. Pulumi passes the previous inputs for them, which can lack devices that the VM has.
 */
function asKept<Args extends Step & { newOutputs?: VmValues }>(step: Args, gates: VmGates): Args {
  const actual = step.newOutputs ?? step.oldOutputs ?? {};
  const kept = Object.fromEntries(gates.keptInputs(step.name).map((input) => [input, actual[input]]));
  const [oldInputs, oldOutputs, newInputs] = [step.oldInputs, step.oldOutputs, step.newInputs].map(
    (values) => values && { ...values, ...kept },
  );
  return { ...step, oldInputs, oldOutputs, newInputs };
}

/** @param refusal beginning of the error: "lunawk01 was not changed" */
function verdictOn(refusal: string, rejection: Rejection | undefined): Verdict {
  const finding = rejection && (rejection.isUnknown ? unknown : refused)(`${refusal}: ${rejection.reason}`);
  return decided("vm-changes", finding ?? allowed);
}

/**
 * Checks a VM update before `up` changes anything. Skips an update that erases the VM's system disk: such a run changes
 * nothing else, so the hook of that VM refuses early enough.
 */
async function earlyVerdict(step: Step, gates: VmGates): Promise<Verdict> {
  const { name, oldOutputs = {}, newInputs = {} } = step;
  // Only a TPM that the inputs lack counts as removed. Other such outputs can be defaults of the provider.
  const removable = { tpmState: oldOutputs.tpmState };
  const changes = [...changedVmValues(oldOutputs, newInputs, removable), ...removedDisks(oldOutputs, newInputs)];
  if (changes.length === 0 || isEmptied(newInputs)) return allowed;
  return verdictOn(`${name} was not changed`, await rejectionOf(name, oldOutputs, await updateOf(step, gates), gates));
}

/** Corrects the stored outputs of a running VM that a refresh has stored as off, so that it passes the gate. */
function currentState(node: string, outputs: Machine, { deployedNode }: VmGates): Machine {
  const { live, isEmptied } = deployedNode(node) ?? {};
  return live?.isRunning && !isEmptied ? { ...outputs, started: true } : outputs;
}

async function updateOf({ name, oldOutputs, newInputs = {} }: Step, gates: VmGates): Promise<VmUpdate> {
  const record = gates.recordOf(name);
  return {
    stack: gates.site.stack,
    old: currentState(name, oldOutputs, gates) ?? {},
    next: newInputs,
    config: await observeConfig(gates.api, addressOf(oldOutputs)),
    isImported: gates.isImported(name),
    diskEncryption: gates.diskEncryption,
    record: {
      ...record,
      disks: record?.disks ?? describedDisks(oldOutputs),
      ...(!record && { devices: deviceEntries(oldOutputs ?? {}) }),
    },
  };
}

/**
 * Returns the image in a VM's CD drive (`found`), which the state does not know, and the image that the update needs
 * instead (`needed`): the boot image for an empty system disk, and no image for the migration of an installed node.
 * Undefined if the drive does not matter.
 */
async function driveFor(node: string, old: VmValues, next: VmValues, { drives, bootImageOn, deployedNode }: VmGates) {
  const vm = addressOf(old);
  if (isEmptied(old) && next.started !== false) return { vm, needed: bootImageOn(vm.host) };
  if (old.nodeName === next.nodeName) return undefined;
  // If the drive cannot be read, it is left alone, and the checks use the image in the state.
  const drive = await observe(() => drives.read(vm));
  const found = drive.isKnown ? drive.value : undefined;
  const isNeedless = isBootImage(found) && deployedNode(node)?.address !== undefined;
  return { vm, found, needed: isNeedless ? noImage : undefined };
}

/** Returns the part of a VM that cannot change, and why; undefined if the update can succeed. */
async function rejectionOf(
  node: string,
  inputs: Machine,
  update: VmUpdate,
  gates: VmGates,
): Promise<Rejection | undefined> {
  const { old, next } = update;
  const isAtOtherEndpoint = gates.areSeparate([String(old.nodeName), String(next.nodeName)]);
  const ofState = stateRejection(inputs, update, { deployed: gates.deployedNode(node), isAtOtherEndpoint });
  if (ofState) return ofState;
  const drive = await driveFor(node, old, next, gates);
  const obstacle =
    changeRejection(node, update, drive?.needed ?? drive?.found, gates.site) ??
    (await findObstacle(gates.api, update)) ??
    (await usedDisk(node, update, gates));
  if (obstacle || isEmptied(next) || !effectOf(inputs, update)) return obstacle;
  const reason = await gates.pairProblem(node);
  return reason ? { part: "VM", reason } : undefined;
}

/** Refuses to remove a disk in use. The program checks the same at its start, but `--target` can bypass that check. */
async function usedDisk(node: string, update: VmUpdate, gates: VmGates): Promise<Rejection | undefined> {
  const interfaces = removedDataDisks(update);
  if (interfaces.length === 0) return undefined;
  const uses = await gates.diskUse({ node, interfaces, config: update.config });
  const reason = uses.flatMap(({ objection }) => objection?.text ?? []).join("\n");
  return reason ? { part: "disks", reason } : undefined;
}

function describeChanges(name: string, gates: VmGates): pulumi.ResourceHook {
  const report = hookLog("info");
  const warn = hookLog("warn");
  const judge = verdictLog();
  const reportValues = valuesLog(gates.machineOf);
  return previewHook(
    `${name}-machine-changes`,
    async (step) => {
      const args = asKept(step, gates);
      const { name: node, oldInputs } = args;
      const update = await updateOf(args, gates);
      const { old, next, config } = update;
      reportValues(node, [...changedVmValues(old, next, oldInputs), ...otherChangedVmValues(old, next, oldInputs)]);
      const rejection = await rejectionOf(node, oldInputs, update, gates);
      if (rejection?.isUnknown) judge(unknown(`${node}: ${rejection.reason}`));
      else if (rejection) return { what: rejection.part, impact: "refusal", detail: rejection.reason };
      for (const warning of lostDeviceWarnings(node, update)) warn(warning.text, warning);
      if (config.isKnown && config.value.lock)
        report(`the VM of ${node} is locked by a backup, for which \`up\` waits`);
      if (effectOf(oldInputs, update) === "restarts") {
        await gates.describeDrain(node);
        return { what: "hardware", impact: "restart" };
      }
      const effect = describeWithoutRestart(oldInputs, update);
      const mayDrain = devicesDiffer(old.disks, next.disks) && (await gates.drainsForDisks(node)) !== false;
      if (!mayDrain) return effect === undefined ? undefined : { what: effect, impact: "none" };
      await gates.describeDrain(node);
      return { what: effect ?? "disks", impact: "drain-for-volumes" };
    },
    gates.machineOf,
  );
}
