/**
 * The hooks of the Pulumi resource that stands for a cluster's upgrade. They upgrade the whole cluster right before
 * Pulumi applies the first configuration with new versions. If the upgrade's resource has no change, for example after
 * an interruption, the hook of that configuration runs the upgrade instead.
 */
import { isDeepStrictEqual } from "node:util";
import * as pulumi from "@pulumi/pulumi";
import type { Canaries } from "../../model/canaries.ts";
import type { ClusterFacts, Deployed } from "../../model/facts.ts";
import { decided } from "../../model/guards.ts";
import { observe } from "../../model/observation.ts";
import { onlineNodes } from "../../model/offline.ts";
import { types } from "../../model/resource-types.ts";
import { describeUpgradeInputs, type UpgradeInputs, upgradeInputs, upgradeName } from "../../model/upgrade-inputs.ts";
import { chainOf, isUpgradeStep, stackOf, urnOf } from "../../model/urn.ts";
import { allowed, enforce, refusedIf, type Verdict } from "../../model/verdict.ts";
import { sha256 } from "../../util/checksums.ts";
import { knownValue } from "../hooks/after-up.ts";
import { engineCommand } from "../hooks/engine-command.ts";
import { verdictLog, withPreflight } from "../hooks/guard-hooks.ts";
import { previewHook, resourceHook, whenKnown, whenRegistered } from "../hooks/hooks.ts";
import { failAfterPlan } from "../sdk-patches/late-failure.ts";
import type { PlannedSystems } from "../upgrade/catch-up.ts";
import { partialUpgradeProblem, selectedParts, type UpgradeParts } from "../upgrade/partial-upgrade.ts";

interface UpgradeHooksArgs {
  facts: ClusterFacts;
  deployed: Deployed;
  /** Nodes that get a new Talos version before the rest of the cluster. @default none */
  canaries?: Canaries;
  systems: PlannedSystems;
  configurations: ReadonlyMap<string, pulumi.Output<string>>;
  /** Whether the Orrery CLI runs this preview. The checks for a partial upgrade are then skipped. @default false */
  correctsState?: boolean;
  /**
   * Returns whether Pulumi has upgraded Cilium, if that must happen before the nodes. @default Cilium need not go first
   */
  hasCilium?: () => Promise<boolean>;
  resourceOf: (node: string) => pulumi.Resource | undefined;
  /** Runs the checks that precede a change of this node, and then the upgrade. */
  upgradeBefore: (node: string) => Promise<void>;
}

export class UpgradeHooks {
  readonly inputs: UpgradeInputs;
  /** Nodes whose configurations must wait for the upgrade. */
  readonly waiting: Promise<string[]>;

  private readonly args: UpgradeHooksArgs;
  private readonly component: pulumi.Resource;
  private readonly cluster: string;
  private readonly stored?: UpgradeInputs;
  /**
   * Deployed nodes that get a configuration with other versions. Only these start an upgrade. A node that merely runs
   * an older version does not, because the user may have rolled it back on purpose.
   */
  private readonly due: Promise<string[]>;
  /** Names of the resources that the engine has planned or begun to change. */
  private readonly reached = new Set<string>();
  private readonly report = verdictLog();
  private readonly selection = engineCommand().selection;
  private resource?: pulumi.Resource;
  private isRegistered = false;
  private running?: Promise<void>;

  constructor(component: pulumi.Resource, cluster: string, args: UpgradeHooksArgs) {
    const { facts, deployed, canaries, systems } = args;
    this.args = args;
    this.component = component;
    this.cluster = cluster;
    const names = systems.startsNoUpgrade ? [] : onlineNodes(facts.nodes).map(({ name }) => name);
    const isNew = (node: string): boolean => deployed.nodes.get(node)?.address === undefined;
    const outdated = names.filter((node) => !isNew(node) && systems.nodes.get(node)?.isDeployed === false);
    const resource = [...deployed.resources].find(
      ({ urn, name }) => isUpgradeStep(urn) && name === upgradeName(cluster),
    );
    this.stored = resource?.outputs.environment as UpgradeInputs | undefined;
    const installers = [...systems.nodes.values()].map(({ installer }) => installer);
    this.inputs = upgradeInputs(
      { ...facts.release, installers, canaries },
      outdated.length > 0 ? undefined : this.stored,
    );
    this.due = this.withNewConfiguration(outdated);
    // New nodes wait for a Kubernetes upgrade too, because their kubelet must not be newer than the API server.
    const hasOtherKubernetes = (deployed.release ?? facts.release).kubernetes !== facts.release.kubernetes;
    this.waiting = this.due.then((due) =>
      names.filter((node) => due.includes(node) || (hasOtherKubernetes && isNew(node))),
    );
  }

  /**
   * Calls `create` to create the upgrade's resource with these hooks.
   * @param first resolves to the first of {@link waiting} in this run
   */
  attach(
    first: Promise<string | undefined>,
    create: (hooks: pulumi.ResourceHookBinding) => pulumi.Resource,
  ): pulumi.Resource {
    const name = upgradeName(this.cluster);
    const describe = async () => {
      this.reached.add(name);
      const what = this.stored && describeUpgradeInputs(this.stored, this.inputs);
      return what ? { what, impact: "none" as const } : undefined;
    };
    const run = async (): Promise<void> => {
      const node = await first;
      enforce(await this.verdictOnSelection());
      // If Cilium must go first, this resource depends on it, so Pulumi has upgraded or skipped it by now. Refuse the
      // upgrade if it was skipped.
      if (node !== undefined && (await this.args.hasCilium?.()) === false)
        enforce(this.verdictOn({ isStarted: true, skipped: [`${this.cluster}-cilium`] }));
      // With an obstacle, such as a host in maintenance, don't start here. The node's own hooks decide whether it can
      // change.
      if (node !== undefined && !this.args.systems.obstacle) await this.args.upgradeBefore(node);
    };
    const start = (): Promise<void> => {
      this.reached.add(name);
      this.running = run();
      return this.running;
    };
    const hook = pulumi.runtime.isDryRun()
      ? previewHook(`${this.cluster}-what-upgrades`, describe, () => this.resource)
      : withPreflight(resourceHook(name, start), () => this.verdictOnSelection());
    this.resource = create({ beforeCreate: [hook], beforeUpdate: [hook] });
    this.resource.urn.apply(() => {
      this.isRegistered = true;
    });
    return this.resource;
  }

  /** Must be called when a preview plans to create or update the configuration of a node. */
  notePlanned(node: string): void {
    this.reached.add(node);
  }

  /**
   * Throws if the upgrade has failed. Must be called before a node's hook changes the node, because with
   * `--continue-on-error`, Pulumi still calls that hook after the failure.
   */
  async requireNoFailure(): Promise<void> {
    await this.running;
  }

  /** Must be called before anything starts the upgrade. @throws Error if the run skips a part of the upgrade */
  async requireWhole(): Promise<void> {
    enforce(await this.verdictOnSelection());
    const isStarted = (await this.due).length > 0 && this.isRegistered;
    enforce(this.verdictOn({ isStarted, skipped: this.unreached([]) }));
  }

  /**
   * Checks `--target` before the engine changes a resource. With `--target-dependents`, it is not certain that the
   * upgrade starts, so the check comes later.
   */
  async verdictOnTargets(): Promise<Verdict> {
    return this.selection.withDependents ? allowed : this.verdictOnSelection();
  }

  /** Fails a preview that plans some of the upgrade's resources, but not all. A destroy or a refresh passes. */
  async checkPreview(): Promise<void> {
    const { deployed, resourceOf, correctsState } = this.args;
    const due = await this.due;
    if (!pulumi.runtime.isDryRun() || correctsState || due.length === 0) return;
    const waiting = await this.waiting;
    await whenRegistered(waiting.flatMap((node) => resourceOf(node) ?? []));
    if (![upgradeName(this.cluster), ...waiting].some((name) => this.reached.has(name))) return;
    const changed = due.filter((node) => deployed.nodes.get(node)?.configurationHash !== undefined);
    const planned = this.verdictOn({ isStarted: true, skipped: this.unreached(changed) });
    const verdict = planned.kind === "refused" ? planned : await this.verdictOnSelection();
    this.report(verdict);
    if (verdict.kind === "refused") failAfterPlan(verdict.text);
  }

  private get isChanged(): boolean {
    return !isDeepStrictEqual(this.stored, this.inputs);
  }

  /** Returns which of the upgrade's resource and these nodes the engine has skipped. */
  private unreached(nodes: readonly string[]): string[] {
    return [...(this.isChanged ? [upgradeName(this.cluster)] : []), ...nodes].filter((name) => !this.reached.has(name));
  }

  private async verdictOnSelection(): Promise<Verdict> {
    const nodes = await this.due;
    if (nodes.length === 0 || this.args.correctsState) return allowed;
    const cluster = await whenKnown(this.component.urn);
    const urn = urnOf(stackOf(cluster), [...chainOf(cluster), types.localCommand], upgradeName(this.cluster));
    const { deployed, facts } = this.args;
    const leaving = [...deployed.nodes.keys()].filter((name) => !facts.nodes.some((node) => node.name === name));
    const upgrade = { urn, isChanged: this.isChanged, cluster, nodes, leaving, stored: deployed.urns };
    return this.verdictOn(selectedParts(this.selection, upgrade));
  }

  private verdictOn(parts: UpgradeParts): Verdict {
    return decided("partial-upgrade", refusedIf(partialUpgradeProblem(this.args.facts.name, parts)));
  }

  /**
   * Returns the nodes whose configuration changes. A configuration stays unknown until its installer is built, and the
   * engine does not change its node before that.
   */
  private async withNewConfiguration(nodes: string[]): Promise<string[]> {
    const { configurations, deployed } = this.args;
    const changed = nodes.map(async (node) => {
      // Treat a failed configuration as unchanged. The node's own resource reports the error.
      const text = await observe(() => knownValue(configurations.get(node) ?? pulumi.output("")));
      return text.isKnown && text.value && sha256(text.value) !== deployed.nodes.get(node)?.configurationHash
        ? [node]
        : [];
    });
    return (await Promise.all(changed)).flat();
  }
}
