/**
 * Resources for the Proxmox VE objects that the program manages through the REST API. Each is a Pulumi `Command`
 * without scripts that only stores the settings. Its hooks compare those settings with Proxmox VE, and make the
 * changes.
 */
import { Command } from "@pulumi/command/local/command.js";
import * as pulumi from "@pulumi/pulumi";
import { isObject } from "../../src/config/is-object.ts";
import { settingsIn } from "../../src/model/api-settings.ts";
import type { PlannedChange } from "../../src/model/effects.ts";
import { decided } from "../../src/model/guards.ts";
import { observe } from "../../src/model/observation.ts";
import { types } from "../../src/model/resource-types.ts";
import type { StoredResources } from "../../src/model/stored-resources.ts";
import { allowed, enforce, refused, refusedIf, unknown } from "../../src/model/verdict.ts";
import type { DeployedStack } from "../../src/operations/guards/deployed-stack.ts";
import { verdictLog, withPreflight } from "../../src/operations/hooks/guard-hooks.ts";
import { changeLog, deletionLog, hookLog, resourceHook } from "../../src/operations/hooks/hooks.ts";
import type { ProxmoxApi } from "../../src/proxmox/api.ts";

export interface ApiContext {
  api: ProxmoxApi;
  state: StoredResources;
  deployed: DeployedStack;
}

export interface Change {
  /** Line in a preview. */
  text: string;
  apply(): Promise<unknown>;
}

export interface ChangePlan {
  changes: Change[];
  warnings?: string[];
  /** Reason why all changes are refused. */
  refusal?: string;
}

/** Reads Proxmox VE and returns the changes. `wanted` is undefined for a deletion, and `deployed` for a creation. */
type Planner<T> = (wanted: T | undefined, deployed: T | undefined) => Promise<ChangePlan>;

/**
 * Registers the resources of one kind. Create an instance in every run: Pulumi needs its hooks to delete a resource
 * that is no longer planned.
 */
export class ApiResources<T> {
  private readonly context: ApiContext;
  private readonly plan: Planner<T>;
  /** Applies the changes of a resource, or describes them in a preview. */
  private readonly run: (step: pulumi.ResourceHookArgs, plan: () => Promise<ChangePlan>) => Promise<void>;
  private readonly hooks: pulumi.ResourceHookBinding;
  private readonly resources = new Map<string, { resource: pulumi.Resource; repairs: Promise<string> }>();

  /** @param kind prefix of the hooks' names. The state refers to them, so it must not change */
  constructor(kind: string, context: ApiContext, plan: Planner<T>) {
    this.context = context;
    this.plan = plan;
    this.run = pulumi.runtime.isDryRun() ? this.describer() : this.applier();
    const change = resourceHook(
      `${kind}-changes`,
      (args) => this.run(args, () => plan(settingsIn(args.newInputs), settingsIn(args.oldOutputs))),
      { onDryRun: true },
    );
    withPreflight(change, async ({ newInputs, oldOutputs }) => {
      const [wanted, deployed] = [settingsIn<T>(newInputs), settingsIn<T>(oldOutputs)];
      return JSON.stringify(wanted) === JSON.stringify(deployed)
        ? allowed
        : refusedIf((await plan(wanted, deployed)).refusal);
    });
    // Read the settings from the outputs, because a destroy replaces the inputs with those of the current stack file.
    const remove = this.deletionHook(`${kind}-removal`, ({ oldOutputs }) => plan(undefined, settingsIn(oldOutputs)));
    const reason = `the resource of the ${kind} cannot be replaced, because that would delete it; \`up\` alone repairs it`;
    const keep = context.deployed.refuseReplacement("record-replacement", `keep-${kind}`, () => reason);
    this.hooks = { beforeCreate: [keep, change], beforeUpdate: [change], beforeDelete: [remove] };
  }

  /**
   * Creates a hook that deletes an object through the API. With `retainOnDelete`, the hook takes the place of the
   * Pulumi provider's deletion.
   */
  deletionHook(name: string, plan: (args: pulumi.ResourceHookArgs) => Promise<ChangePlan>): pulumi.ResourceHook {
    return resourceHook(name, (args) => this.run(args, () => plan(args)), { onDryRun: true });
  }

  /** Returns the settings in the state. */
  deployed(name: string): T | undefined {
    return settingsIn<T>(this.outputs(name));
  }

  /** Registers the `Command` that stores one object's settings. Its hooks create, update and delete the object. */
  add(name: string, settings: T, { parent, dependsOn }: pulumi.CustomResourceOptions = {}): Command {
    const repairs = this.countRepairs(name, settings);
    const environment = { ORRERY_SETTINGS: JSON.stringify(settings), ORRERY_REPAIRS: repairs };
    const args = { environment, addPreviousOutputInEnv: false };
    const resource = new Command(name, args, { parent, dependsOn, hooks: this.hooks });
    this.resources.set(name, { resource, repairs });
    return resource;
  }

  /** Returns how many runs, including this one, have reverted a manual change to the object of a resource. */
  repairsOf(name: string): Promise<string> | undefined {
    return this.resources.get(name)?.repairs;
  }

  private outputs(name: string) {
    return this.context.state.outputsOf(types.localCommand, name);
  }

  /**
   * Returns a counter that increases if Proxmox VE has drifted from unchanged settings. The new value changes the
   * resource's inputs, so Pulumi runs the hook that repairs the drift.
   */
  private async countRepairs(name: string, settings: T): Promise<string> {
    const { environment } = this.outputs(name) ?? {};
    const count = Number(isObject(environment) ? environment.ORRERY_REPAIRS : 0);
    const isSame = JSON.stringify(this.deployed(name)) === JSON.stringify(settings);
    if (!isSame || this.context.deployed.isDestroyed) return String(count);
    // A failed request counts as no drift, so that a run without other changes works without Proxmox VE.
    const plan = await observe(() => this.plan(settings, settings));
    return String(count + (plan.isKnown && (plan.value.changes.length > 0 || plan.value.refusal) ? 1 : 0));
  }

  private applier() {
    const warn = hookLog("warn");
    return async (_step: pulumi.ResourceHookArgs, plan: () => Promise<ChangePlan>) => {
      const { changes, warnings = [], refusal } = await plan();
      enforce(decided("proxmox-objects", refusedIf(refusal)));
      for (const warning of warnings) warn(warning);
      for (const change of changes) await change.apply();
    };
  }

  private describer() {
    const [report, reportDeletion, warn, judge] = [changeLog(), deletionLog(), hookLog("warn"), verdictLog()];
    return async ({ name, urn, newInputs }: pulumi.ResourceHookArgs, read: () => Promise<ChangePlan>) => {
      const plan = await observe(read);
      if (!plan.isKnown) return judge(unknown(plan.reason));
      const { changes, warnings = [], refusal } = plan.value;
      if (refusal !== undefined) return judge(decided("proxmox-objects", refused(refusal)));
      for (const warning of warnings) warn(warning);
      const lines = ["settings of Proxmox VE", ...changes.map(({ text }) => text)];
      if (changes.length === 0) return;
      const change: PlannedChange = { what: lines.join("\n"), impact: "none" };
      if (newInputs) report(change, this.resources.get(name)?.resource);
      else reportDeletion(change, urn);
    };
  }
}
