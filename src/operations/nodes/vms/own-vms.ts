/**
 * Checks before Pulumi creates, changes or deletes a VM that its ID does not belong to someone else's guest. The
 * program has checked that at its start too, but an update can take hours. After each change, this file updates the
 * VM's record: its proven identity, disks and devices, which are stored in the stack's state.
 */

import * as pulumi from "@pulumi/pulumi";
import type { Deployed } from "../../../model/facts.ts";
import { textsOf } from "../../../model/findings.ts";
import { decided } from "../../../model/guards.ts";
import { bestEffort, type Observation, observe } from "../../../model/observation.ts";
import { types } from "../../../model/resource-types.ts";
import { chainOf } from "../../../model/urn.ts";
import { enforce, refusedIf } from "../../../model/verdict.ts";
import type { VmRecords } from "../../../model/vm-record.ts";
import { type Client, clientOf } from "../../../proxmox/group-access.ts";
import { haComment } from "../../../proxmox/ha/anti-affinity.ts";
import { foreignMemberProblem } from "../../../proxmox/ha/rule-members.ts";
import { describedDisks } from "../../../proxmox/vms/disk-ownership.ts";
import { isEmptied } from "../../../proxmox/vms/vm-changes.ts";
import type { VmAddress, VmConfig } from "../../../proxmox/vms/vm-control.ts";
import { type Inventory, readInventory } from "../../../proxmox/vms/vm-inventory.ts";
import { identityIn } from "../../../proxmox/vms/vm-ownership.ts";
import { addressOf, type VmValues } from "../../../proxmox/vms/vm-volumes.ts";
import type { DiskEncryption } from "../../../talos/config/disk-key.ts";
import type { NewVms } from "../../guards/deployed-stack.ts";
import { afterUp } from "../../hooks/after-up.ts";
import { refusalHook } from "../../hooks/guard-hooks.ts";
import { hookLog, resourceHook, whenRegistered } from "../../hooks/hooks.ts";
import { type ObservedVms, type OwnedVm, observeOwnership } from "../../observed/owned-vms.ts";
import { claimOf, type StackClaim, stackClaims, vmIdIn, type WantedVm } from "../../observed/vm-claims.ts";
import { VmDeletions } from "../../observed/vm-deletions.ts";
import { observeConfig } from "../../observed/vm-devices.ts";
import { type PlannedVm, recordOf, recordsAfterSuccess, storedVm } from "../../observed/vm-records.ts";
import { KeptInputs } from "./kept-inputs.ts";
import { stepVerdict, type Verb } from "./ownership-verdict.ts";

type Step = pulumi.ResourceHookArgs;

/** Resources that the provider finds by a VM ID. */
const guardedTypes: readonly string[] = [types.vm, types.firewallRules, types.firewallOptions, types.haResource];

export class OwnVms implements NewVms {
  readonly claims: StackClaim[];
  readonly deletions: VmDeletions;
  readonly kept = new KeptInputs();
  private readonly api: Client;
  /** The deployed cluster, with the VM records that this run has updated so far. */
  private deployed: Deployed;
  private readonly stored?: VmRecords;
  /** @default the run has no plan yet */
  private planned?: ReadonlyMap<string, PlannedVm>;
  /** Configurations of our VMs at the start of the run, by name. */
  private readonly configs = new Map<string, VmConfig>();
  private readonly vms: pulumi.Resource[] = [];
  /** Names of the VMs that this run has started with an empty system disk: new ones, and those of `replace`. */
  private readonly created = new Set<string>();
  /** MAC addresses that the program gives its VMs, by name. */
  private readonly macAddresses: Map<string, string>;

  constructor(
    api: Client,
    deployed: Deployed,
    wanted: readonly WantedVm[],
    allowDataLoss: readonly string[] = [],
    diskEncryption?: DiskEncryption,
  ) {
    this.api = api;
    this.deletions = new VmDeletions(api, allowDataLoss, diskEncryption);
    this.deployed = deployed;
    this.stored = deployed.vmRecords;
    this.claims = stackClaims(deployed, wanted);
    this.macAddresses = new Map(wanted.map(({ name, macAddress }) => [name, macAddress]));
  }

  /** Returns for each of the stack's VMs whether the guest with its ID is ours. Used at the start of a run. */
  observe(inventory: Observation<Inventory>): Promise<ObservedVms<StackClaim>> {
    const sources = { api: this.api, inventory, cluster: async () => this.deployed };
    return observeOwnership(this.claims, { ...sources, writesRecords: !pulumi.runtime.isDryRun() });
  }

  /** Sets the records and the plan that the hooks work with. Must be called before the first VM is registered. */
  begin(vmRecords: VmRecords, planned: ReadonlyMap<string, PlannedVm>, owned: readonly OwnedVm[] = []): void {
    this.deployed = { ...this.deployed, vmRecords };
    this.planned = planned;
    for (const { claim, ownership } of owned)
      if (ownership.kind === "own") this.configs.set(claim.name, ownership.guest.config);
  }

  /** Waits for all VMs, and returns their records. Must be called after the last VM is registered. */
  async recordsAtEnd(): Promise<VmRecords | string | undefined> {
    if (this.vms.length === 0 && !this.deployed.vmRecords?.revision) return undefined;
    // Ignore a failed VM here, because the records are not stored after a failure anyway.
    await bestEffort(whenRegistered(this.vms));
    return afterUp(this.deployed.vmRecords && recordsAfterSuccess(this.deployed.vmRecords, this.stored));
  }

  /** Adds the ownership check to all VMs and their firewall and HA resources, and the hook that records each VM. */
  registerHooks(): void {
    const hook = (verb: Verb, valuesOf: (step: Step) => Step["newInputs"]): pulumi.ResourceHook =>
      resourceHook(`own-vm-${verb}`, (step) => this.require(step, valuesOf(step), verb));
    const create = hook("created", ({ newInputs }) => newInputs);
    // The provider sends an update to the VM's present host, and then migrates it.
    const update = hook("changed", ({ type, oldOutputs, newInputs }) => (type === types.vm ? oldOutputs : newInputs));
    const remove = hook("deleted", ({ oldOutputs }) => oldOutputs);
    const record = resourceHook("record-vm", (step) => this.record(step));
    const warn = hookLog("warn");
    const rule = refusalHook("ha-rules", "own-ha-rule", (step) => this.ruleProblem(step));
    pulumi.runtime.registerStackTransformation(({ resource, type, name, props, opts }) => {
      const { hooks = {} } = opts;
      const { beforeCreate = [], beforeUpdate = [], beforeDelete = [], afterCreate = [], afterUpdate = [] } = hooks;
      if (type === types.haRule) {
        const ofRule = { beforeUpdate: [rule, ...beforeUpdate], beforeDelete: [rule, ...beforeDelete] };
        return { props, opts: { ...opts, hooks: { ...hooks, ...ofRule } } };
      }
      if (!guardedTypes.includes(type)) return undefined;
      const first = { beforeCreate: [create, ...beforeCreate], beforeUpdate: [update, ...beforeUpdate] };
      if (type !== types.vm)
        return { props, opts: { ...opts, hooks: { ...hooks, ...first, beforeDelete: [remove, ...beforeDelete] } } };
      this.vms.push(resource);
      const macAddress: unknown = props.networkDevices?.[0]?.macAddress;
      if (typeof macAddress === "string" && !this.macAddresses.has(name)) this.macAddresses.set(name, macAddress);
      const last = { afterCreate: [record, ...afterCreate], afterUpdate: [...afterUpdate, record] };
      const hooked = { name, props, opts: { ...opts, hooks: { ...hooks, ...first, ...last } } };
      if (!this.planned?.has(name)) return hooked;
      const existing = {
        record: this.deployed.vmRecords?.vms[name],
        config: this.configs.get(name),
        stored: storedVm(this.deployed, name),
        hasDeviceRecord: this.stored?.vms[name]?.devices !== undefined,
      };
      return this.kept.apply(hooked, existing, warn);
    });
  }

  hasCreated(name: string): boolean {
    return this.created.has(name);
  }

  async proveCreated(name: string): Promise<VmAddress | undefined> {
    const { vmId, host, uuid } = this.deployed.vmRecords?.vms[name] ?? {};
    if (!this.created.has(name) || vmId === undefined || uuid === undefined) return undefined;
    const [{ ownership } = {}] = await this.judge([{ name, vmId, host }]);
    if (ownership?.kind !== "own" || identityIn(ownership.guest.config).uuid !== uuid) return undefined;
    return { vmId, host: ownership.guest.host };
  }

  /**
   * The last check before a VM is deleted. It has no hook of its own: for a deletion, Pulumi only calls the hooks that
   * the state lists, so a hook that older states already have calls this method.
   */
  requireDeletable(step: Step): Promise<void> {
    return this.require(step, step.oldOutputs, "deleted");
  }

  /** Returns why a VM or an HA rule can't be deleted, so that a destroy can refuse before it deletes the add-ons. */
  async destroyProblem(): Promise<string | undefined> {
    if (!this.planned) return undefined;
    const owned = await this.judge(this.claims.filter(({ isStored }) => isStored));
    const verdicts = owned.map((vm) => stepVerdict(vm, types.vm, "deleted"));
    const rules = this.deployed.resources.ofType(types.haRule);
    // Skip an HA rule that cannot be read. Its own hook refuses its deletion later.
    const seen = await Promise.all(rules.map((each) => observe(() => this.ruleProblem(each))));
    const ofRules = seen.map((each) => each.isKnown && each.value);
    const ofVms = verdicts.map((each) => (each.kind === "refused" ? each.text : undefined));
    const ofVolumes = owned.map((vm) => this.volumeProblem(vm, storedVm(this.deployed, vm.claim.name)));
    return [...ofVms, ...(await Promise.all(ofVolumes)), ...ofRules].filter(Boolean).join("\n") || undefined;
  }

  private async volumeProblem(vm: OwnedVm, stored: VmValues = {}): Promise<string> {
    const { deletions, deployed } = this;
    return textsOf(await deletions.findings(vm, { cause: "deletion", deployed, stored }), "refusal", "unknown").join(
      "\n",
    );
  }

  private async ruleProblem({ urn, name }: Pick<Step, "urn" | "name">): Promise<string | undefined> {
    if (!chainOf(urn).includes(types.talosCluster)) return undefined;
    const host = [...this.deployed.nodes.values()].find(({ haSettings }) => haSettings)?.host;
    const ids = this.claims.map(({ vmId }) => vmId);
    return foreignMemberProblem(clientOf(this.api, host), name, ids);
  }

  private async require({ urn, type, name }: Step, values: Step["newInputs"] = {}, verb: Verb): Promise<void> {
    const vmId = vmIdIn({ urn, type, outputs: values });
    if (vmId === undefined) return;
    const host = values.nodeName ?? this.deployed.vmRecords?.vms[name]?.host;
    const isNew =
      verb === "created" && type === types.vm && this.claims.every((each) => each.name !== name || each.isNew);
    const [vm] = await this.judge([{ name, vmId, host, ...(isNew && { isNew }) }]);
    if (type === types.haResource && vm?.ownership.kind === "unknown" && (await this.hasOwnComment(vmId, host))) return;
    if (!vm) return;
    const verdict = stepVerdict(vm, type, verb);
    const deletesVm = verdict.kind === "allowed" && type === types.vm && verb === "deleted";
    enforce(decided("vm-ownership", deletesVm ? refusedIf(await this.volumeProblem(vm, values)) : verdict));
  }

  /**
   * Returns whether a VM's HA resource has the comment that Orrery sets. That proves ownership even if the VM cannot be
   * read, because any host can read an HA resource, and Proxmox VE deletes it with its VM.
   */
  private async hasOwnComment(vmId: number, host: string | undefined): Promise<boolean> {
    const path = `/cluster/ha/resources/vm:${vmId}`;
    const found = await observe(() => clientOf(this.api, host).call<{ comment?: string }>("GET", path));
    return found.isKnown && this.deployed.clusterNames.some((name) => found.value.comment === haComment(name));
  }

  private async judge(vms: readonly Pick<StackClaim, "name" | "vmId" | "host" | "isNew">[]): Promise<OwnedVm[]> {
    if (vms.length === 0) return [];
    const { api, deployed } = this;
    const claims = vms.map((vm) => ({ ...claimOf(deployed, vm, this.macAddresses.get(vm.name)), isNew: vm.isNew }));
    const inventory = await observe(() => readInventory(api));
    return (await observeOwnership(claims, { api, inventory, cluster: async () => deployed, writesRecords: false }))
      .owned;
  }

  /** Records a VM after its creation or update. A VM that cannot be read gets its record in the next run. */
  private async record({ urn, type, name, newInputs, newOutputs = {}, oldOutputs }: Step): Promise<void> {
    const { vmRecords } = this.deployed;
    if (!vmRecords || vmIdIn({ urn, type, outputs: newOutputs }) === undefined) return;
    const vm = addressOf(newOutputs);
    const config = await observeConfig(this.api, vm);
    const { revision, vms } = this.deployed.vmRecords ?? vmRecords;
    const { [name]: stored, ...others } = vms;
    const isUpdate = oldOutputs !== undefined && Object.keys(oldOutputs).length > 0;
    const before = isUpdate ? stored : undefined;
    const { disks = [], isImported = false } = this.planned?.get(name) ?? {};
    const hasEmptyDisk = !isUpdate || isEmptied(oldOutputs);
    if (hasEmptyDisk && !isImported && newOutputs.started !== false) this.created.add(name);
    const wanted = [...disks, ...describedDisks(newInputs)];
    const devices = this.kept.devices.get(name) ?? [];
    const evidence = { before, wanted, devices, stored: describedDisks(newOutputs), isImported };
    const read = config.isKnown ? recordOf(vm, config.value, evidence) : before;
    // Never overwrite a recorded UUID, because it can be the last copy of the key for the node's encrypted disks.
    const record = read && before?.uuid ? { ...read, uuid: before.uuid } : read;
    this.deployed = { ...this.deployed, vmRecords: { revision, vms: record ? { ...others, [name]: record } : others } };
  }
}
