/**
 * Keeps the firewall rules that administrators add to a cluster's security group and to its VMs. Pulumi's Proxmox VE
 * provider treats a whole rule list as its own: an update deletes all other rules, and a deletion removes whichever
 * rules are at the positions in the state. So the provider may only update a list that has nothing but Orrery's rules,
 * and may never delete a list. Orrery makes all other changes through the REST API.
 * Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: proxmoxtf/resource/firewall/rules.go.
 */
import * as pulumi from "@pulumi/pulumi";
import { type Observation, observe } from "../../src/model/observation.ts";
import { types } from "../../src/model/resource-types.ts";
import { mapConcurrently } from "../../src/model/worker-pool.ts";
import { afterUp } from "../../src/operations/hooks/after-up.ts";
import { refusalHook } from "../../src/operations/hooks/guard-hooks.ts";
import { sendReport } from "../../src/operations/hooks/hooks.ts";
import { hasEngineTransforms } from "../../src/operations/sdk-patches/engine-transforms.ts";
import type { CreateList, RuleKeeper } from "../../src/proxmox/firewall/rule-keeper.ts";
import { describeRule, hasRule, providerRules } from "../../src/proxmox/firewall/rules.ts";
import { type ApiContext, ApiResources, type ChangePlan } from "./api-resources.ts";
import {
  describeList,
  type OwnReference,
  planRemoval,
  planRules,
  type RuleList,
  readList,
  updateProblem,
} from "./rule-lists/changes.ts";
import { listsToKeep } from "./rule-lists/earlier-lists.compat.ts";
import {
  type ClusterFirewall,
  knownLists,
  type ListSettings,
  type PlannedList,
  settingsResourceName,
} from "./rule-lists/known-lists.ts";
import {
  doubtfulRules,
  type FoundList,
  type ListRecord,
  ownRules,
  recordOf,
  writerOf,
} from "./rule-lists/ownership.ts";

type Options = pulumi.CustomResourceOptions;

const parallelReads = 8;

/**
 * The inputs to ignore if the provider must not update a list. Ignoring `nodeName` is harmless, because any host can
 * change the rules of a VM.
 */
const frozen = { group: ["rules", "comment"], vm: ["rules", "nodeName"] };

/**
 * Registers the resources for the rule lists of a cluster's security groups and VMs. Create an instance in every run:
 * Pulumi needs its hooks to delete a list that is no longer planned.
 */
export class RuleLists implements RuleKeeper {
  private readonly context: ApiContext;
  private readonly resources: ApiResources<ListSettings>;
  private readonly common: Options;
  private lists = new Map<string, PlannedList>();
  private readonly found = new Map<string, Observation<FoundList | undefined>>();
  private kept: string[] = [];
  private readonly records = { group: new Map<string, pulumi.Input<ListRecord>>(), vm: new Map() };
  private readonly writers = new Map<string, pulumi.Resource[]>();

  constructor(context: ApiContext) {
    this.context = context;
    this.resources = new ApiResources("rules", context, (wanted, deployed) => this.plan(wanted, deployed));
    const guard = refusalHook("proxmox-objects", "foreign-rules", async ({ name, newInputs }) => {
      const list = this.lists.get(name);
      return list && updateProblem(list, providerRules(newInputs));
    });
    const removal = this.resources.deletionHook("own-rules", ({ name, oldOutputs }) =>
      this.removal(name, oldOutputs?.vmId),
    );
    this.common = { retainOnDelete: true, hooks: { beforeUpdate: [guard], beforeDelete: [removal] } };
  }

  /** Reads the current rules from Proxmox VE. Must be called before the first list is registered. */
  async observe(firewall: ClusterFirewall): Promise<void> {
    this.lists = knownLists(this.context, firewall);
    const read = [...this.lists].filter(([, { isRead, isPlanned, stored }]) => isRead && (isPlanned || stored));
    await mapConcurrently(read, parallelReads, async ([name, list]) =>
      this.found.set(name, await observe(() => readList(list))),
    );
    const unplanned = read.filter(([, { isPlanned }]) => !isPlanned);
    this.kept = await listsToKeep(unplanned, this.found, this.isOwnReference);
  }

  /** Registers the resources that write a list, as `writerOf` decides, and returns those that its users wait for. */
  register(name: string, create: CreateList, opts: Options): pulumi.Resource[] {
    const list = this.lists.get(name);
    if (!list) return [create(opts)];
    const observed = this.found.get(name);
    const found = observed?.isKnown ? observed.value : undefined;
    const isEnabling = this.isEnabling();
    const writer = writerOf(list, found, { isEnabling, hasTransforms: hasEngineTransforms() });
    if (found && writer !== "provider") warnAboutDoubtfulRules(list, found);
    const kind = kindOf(list);
    const own = { ...this.common, ignoreChanges: writer === "provider" ? [] : frozen[kind] };
    // Don't create the provider's resource for a VM that already has an administrator's rules. The provider adopts an
    // existing security group, but fails on existing rules of a VM.
    const isUsed = writer !== "api" || kind === "group" || list.stored !== undefined;
    const resource = isUsed ? create(pulumi.mergeOptions(opts, own)) : undefined;
    const isCompared = writer === "provider" && (observed?.isKnown || !list.stored);
    this.record(name, list, found, isCompared ? resource?.rules : undefined);
    const registered = resource ? [resource] : [];
    if (writer !== "provider") this.writers.set(name, registered);
    if (writer !== "api") return registered;

    const settings = { list: name, vmId: "vmId" in list.owner ? list.owner.vmId : undefined, rules: list.planned };
    const after = { parent: opts.parent, dependsOn: resource ?? opts.dependsOn };
    const changes = this.resources.add(settingsResourceName(name), settings, after);
    this.writers.set(name, [changes]);
    // Let nothing depend on a resource that is new in a deployed stack. A destroy or an `up --target` skips new
    // resources, and would then also skip their deployed dependents.
    const isAdded = !list.handedOver && !(kind === "vm" ? isEnabling : !this.context.deployed.has("deletion-guard"));
    return isAdded ? registered : [...registered, changes];
  }

  /** Registers a list that is no longer planned once more, if the provider must not delete it (see `listsToKeep`). */
  keep(name: string, create: CreateList, opts: Options): pulumi.Resource[] {
    const list = this.lists.get(name);
    if (!list || !this.kept.includes(name)) return [];
    this.record(name, list, undefined);
    if (!this.context.deployed.isDestroyed)
      void pulumi.log.warn(`${describeList(list)} keeps Orrery's firewall rules until you run \`up\` once more`);
    return [create(pulumi.mergeOptions(opts, { ...this.common, ignoreChanges: frozen[kindOf(list)] }))];
  }

  /** Returns the resources to wait for until a list has its rules; undefined if the provider writes them. */
  writersOf(name: string): pulumi.Resource[] | undefined {
    return this.writers.get(name);
  }

  /**
   * Returns the outputs that record which rules are Orrery's, for the lists of one kind. Must be called after the lists
   * are registered.
   */
  outputs(kind: "group" | "vm"): pulumi.Inputs {
    const records = this.records[kind];
    return records.size > 0 ? { firewallRules: afterUp(Object.fromEntries(records)) } : {};
  }

  private record(name: string, list: RuleList, found: FoundList | undefined, written?: pulumi.Output<unknown>): void {
    // Recording Orrery's rules for the first time changes no resource, so tell `orrery up` not to end after its
    // preview.
    if (list.stored && !list.record) sendReport({ kind: "outdated-records" });
    const known = recordOf(list, found);
    const record = written?.apply((rules) => (rules ? recordOf(list, found, providerRules({ rules })) : known));
    this.records[kindOf(list)].set(name, record ? pulumi.recover(record, () => known) : known);
  }

  private isEnabling(): boolean {
    return !this.context.state.within(types.talosCluster).has(types.firewallOptions);
  }

  private async plan(wanted: ListSettings | undefined, deployed: ListSettings | undefined): Promise<ChangePlan> {
    const { list: name = "", vmId } = wanted ?? deployed ?? {};
    const list = this.lists.get(name);
    if (list && wanted) return planRules(list);
    // If the state also has the provider's resource for this list, the deletion hook of that resource deletes the
    // rules.
    return list?.stored ? { changes: [] } : this.removal(name, vmId);
  }

  /**
   * Plans the deletion of Orrery's rules.
   * @param vmId from the deleted resource, because the node can have another VM by now
   */
  private async removal(name: string, vmId: unknown): Promise<ChangePlan> {
    const list = this.lists.get(name);
    if (!list) return { changes: [] };
    const owner = "group" in list.owner ? list.owner : { ...list.owner, vmId: Number(vmId) };
    return planRemoval({ ...list, owner }, this.isOwnReference);
  }

  /**
   * Returns whether a VM's rule that refers to the security group is Orrery's, and is deleted in the same run. Such a
   * rule does not count as a use of the group, although its VM stays.
   */
  private readonly isOwnReference: OwnReference = (vmId, rule) =>
    [...this.lists].some(([name, list]) => {
      const stays = this.records.vm.has(name) && !this.context.deployed.isDestroyed;
      const isDeleted = (list.stored ?? list.handedOver) && !stays;
      return isDeleted && "vmId" in list.owner && list.owner.vmId === vmId && hasRule(ownRules(list), rule);
    });
}

function warnAboutDoubtfulRules(list: RuleList, found: FoundList): void {
  const rules = doubtfulRules(list, found).map(describeRule);
  if (rules.length === 0) return;
  void pulumi.log.warn(
    `${describeList(list)} keeps rules that the stack file does not ask for, because Orrery cannot tell whether it added them: ${rules.join(", ")}; unless you added them yourself, delete them in Datacenter > Firewall > Security Group`,
  );
}

function kindOf({ owner }: RuleList): "group" | "vm" {
  return "group" in owner ? "group" : "vm";
}
