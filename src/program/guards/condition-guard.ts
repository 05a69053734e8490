/**
 * Refuses the actions that a cluster's current condition forbids, such as an upgrade during a shutdown or a rotation of
 * certificate authorities. It runs in the program, so it also applies to plain Pulumi.
 */

import { isDeepStrictEqual } from "node:util";
import * as pulumi from "@pulumi/pulumi";
import { type Canaries, hasCanaries } from "../../model/canaries.ts";
import type { Deployed } from "../../model/facts.ts";
import { type Finding, refusals } from "../../model/findings.ts";
import { observe } from "../../model/observation.ts";
import type { MaybeObserved, Observed } from "../../model/observed.ts";
import { onlineNodes } from "../../model/offline.ts";
import { failureMessage } from "../../model/reports.ts";
import { isOfFamily, types } from "../../model/resource-types.ts";
import type { StoredResources } from "../../model/stored-resources.ts";
import { isUpgradeStep } from "../../model/urn.ts";
import { type Condition, conditionsOf } from "../../operations/conditions/conditions.ts";
import { type Action, refusalOf } from "../../operations/conditions/table.ts";
import { refusalHook, type Step } from "../../operations/hooks/guard-hooks.ts";
import type { VmControl } from "../../proxmox/vms/vm-control.ts";
import { isHeld } from "../../proxmox/vms/vm-holds.ts";
import type { Mode } from "../mode.ts";
import type { ClusterPlan } from "../plan/plan.ts";
import { clusterOutputsIn } from "../read/cluster-outputs.ts";
import { deployedIn } from "../read/deployed.ts";
import { withCurrentMarks } from "../read/live-vms.ts";

/** The action of a run, and the nodes whose VMs it changes. */
type Intent = [action: Action, nodes?: string[]];

type Plan = ClusterPlan & { canaries?: Canaries };

/** Settings of a release whose change upgrades the nodes. */
const systemKeys = ["talos", "kubernetes", "extensions", "kernelArguments"] as const;

export class ConditionGuard {
  private readonly stack: string;
  private readonly state: StoredResources;
  private readonly mode: Mode;
  private conditions: Condition[] = [];

  constructor(stack: string, state: StoredResources, mode: Mode) {
    this.stack = stack;
    this.state = state;
    this.mode = mode;
  }

  /**
   * Refuses the whole run if a condition in the state forbids it, such as an unfinished rotation or import. During a
   * rotation, even a run without changes would write the old certificate authority back to the stack outputs. During an
   * import, running nodes would count as new.
   * @throws pulumi.RunError if the program must not run
   */
  async checkState(vms: VmControl): Promise<void> {
    const intent: Intent = [this.mode.kind === "destroy" ? "destroy" : "up"];
    const deployed = deployedIn(this.state);
    this.read(deployed);
    if (!this.problemOf(intent)) return;
    // Also read from the VMs whether a shutdown or a host maintenance is in progress. The refusal must name those too,
    // because they can block the command that it recommends.
    const marked = await observe(async () => withCurrentMarks(deployed, vms, await vms.inventory()));
    this.read(marked.isKnown ? marked.value : deployed);
    this.require(intent);
  }

  /**
   * Why a destroy is refused, if it is. The hook of the first deletion reads this, because the program cannot detect a
   * plain `pulumi destroy` earlier.
   */
  get destroyProblem(): string | undefined {
    return this.problemOf(["destroy"]);
  }

  /**
   * Why an upgrade is refused, if it is. This covers upgrades that the plan does not show, because only a node can tell
   * that it runs an older version.
   */
  get upgradeProblem(): string | undefined {
    return this.problemOf(["upgrade"]);
  }

  /** Refuses the actions that are already visible in the plan, if a condition forbids them. */
  check(plan: Plan, deployed: Observed): Finding[] {
    this.read(deployed);
    const intents: Intent[] = this.mode.kind === "destroy" ? [["destroy"]] : this.intentsOf(plan, deployed);
    const problem = intents.map((intent) => this.problemOf(intent)).find(Boolean);
    return refusals(problem);
  }

  private read(deployed: MaybeObserved): void {
    this.conditions = this.mode.kind === "import" ? [] : conditionsOf(this.stack, { resources: this.state, deployed });
  }

  private problemOf([action, nodes]: Intent): string | undefined {
    const refusal = refusalOf(action, this.conditions, nodes);
    return refusal && failureMessage("condition", refusal);
  }

  private require(intent: Intent): void {
    const problem = this.problemOf(intent);
    if (problem) throw new pulumi.RunError(problem);
  }

  /**
   * Returns the actions that must be checked up front. Hooks can't do that: a removed resource gets no new hook, and an
   * upgrade counts as begun before any hook runs.
   */
  private intentsOf({ facts, addons, canaries }: Plan, deployed: Deployed): Intent[] {
    const { nodes, release, upgradingTo } = deployed;
    // Only compare the settings that the state has. Some can be missing, for example after a failed first `up`.
    const differs = (key: (typeof systemKeys)[number]) =>
      release?.[key] !== undefined && !isDeepStrictEqual(release[key], JSON.parse(JSON.stringify(facts.release[key])));
    const isUpgrade =
      upgradingTo !== undefined || systemKeys.some(differs) || !hasCanaries(deployed.canaries, canaries);
    const removed = [...nodes.keys()].filter((name) => !facts.nodes.some((node) => node.name === name));
    const added = onlineNodes(facts.nodes).filter(({ name }) => !nodes.has(name));
    const before = (clusterOutputsIn(this.state).addons ?? []) as { name: string }[];
    const losesAddon = before.some(({ name }) => !addons.some((addon) => addon.name === name));
    const intents: Intent[] = [];
    if (isUpgrade) intents.push(["upgrade"]);
    if (removed.length > 0 || added.some(({ role }) => role !== "worker")) {
      intents.push(["up that changes nodes", removed]);
    }
    if (added.length > 0 || losesAddon) intents.push(["up with changes"]);
    return intents;
  }

  /** Adds hooks for the changes that only Pulumi's diff finds. Must follow {@link check}. */
  guardResources({ nodes }: Observed): void {
    if (this.mode.kind === "destroy" || !this.conditions.some(({ stopped }) => stopped)) return;
    const intentOf = ({ type, name, urn }: Step): Intent => {
      const node = nodes.get(name);
      if (type === types.configurationApply || isUpgradeStep(urn)) return ["up that changes nodes"];
      if (type !== types.vm || !node) return ["up with changes"];
      const isRepair = !isHeld(node) && (node.isOff || node.live?.isRunning === false);
      return isRepair ? ["up with changes"] : ["up that changes nodes", [name]];
    };
    const hook = (operation: string, intent: (step: Step) => Intent) => {
      const problemOf = async (step: Step) => {
        const problem = this.problemOf(intent(step));
        return problem && `${step.name} was not ${operation}: ${problem}`;
      };
      return refusalHook("conditions", `${this.stack}-may-be-${operation}`, problemOf);
    };
    const [create, update] = [hook("created", () => ["up with changes"]), hook("changed", intentOf)];
    pulumi.runtime.registerStackTransformation(({ type, props, opts }) => {
      const isCommand = type === types.localCommand || type === types.remoteCommand;
      if (!isCommand && !isOfFamily(type, "proxmox", "talos", "kubernetes")) return undefined;
      const { beforeCreate = [], beforeUpdate = [], ...others } = opts.hooks ?? {};
      const hooks = { ...others, beforeCreate: [create, ...beforeCreate], beforeUpdate: [update, ...beforeUpdate] };
      return { props, opts: { ...opts, hooks } };
    });
  }
}
