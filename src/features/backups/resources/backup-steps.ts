/**
 * Steps that hold lost data, restore it, and schedule its backups. Each is a command without a script, whose hook does the
 * work. A preview therefore shows them, a destroy skips them, and the next `up` repeats one that has not finished.
 */
import { Command } from "@pulumi/command/local/command.js";
import * as pulumi from "@pulumi/pulumi";
import { orrery } from "../../../config/command-name.ts";
import { bestEffort, observe } from "../../../model/observation.ts";
import { LiveCluster } from "../../../operations/clients/live-cluster.ts";
import type { DeployedStack } from "../../../operations/guards/deployed-stack.ts";
import { liveQuery } from "../../../operations/hooks/ends-with-engine.ts";
import { hookLog, whenRegistered } from "../../../operations/hooks/hooks.ts";
import { readKubeconfig } from "../../../operations/managed/connect.ts";
import { sha256 } from "../../../util/checksums.ts";
import { awaitedItems, presentItems } from "../operations/data/presence.ts";
import { itemId } from "../operations/data/record.ts";
import { missingItems, type StepEnvironment, type StepRecord } from "../operations/data/step-record.ts";
import type { BackupItem } from "../operations/data/types.ts";
import {
  canBeCreatedBy,
  deliveryAddons,
  independentOf,
  neededFor,
  waitingFor,
  withDependencies,
} from "../plan/restore-order.ts";
import { type BackupHooks, type BackupHooksArgs, backupHooks, warningLog } from "./backup-hooks.ts";
import { failingRestores, keepScheduledBackups } from "./backup-probe.ts";

export interface BackupStepsArgs extends BackupHooksArgs {
  deployed: DeployedStack;
  /** @default no backups have been scheduled */
  scheduled?: StepRecord;
  /** Whether to search for items that were recreated outside of Pulumi. */
  isRefreshed: boolean;
  /** Whether the caller reports those items, so that only new ones change the schedule. @default false */
  comparesData?: boolean;
  /** Whether `downstream.apps` deploys applications from Git, which can create any item. @default false */
  hasGitApps?: boolean;
}

/** The parts of the platform that the steps depend on. */
interface StepPlatform {
  parent: pulumi.Resource;
  clusterUid: pulumi.Output<string>;
  /** Whether the cluster is off, so that deployed steps must not run again. @default false */
  isParked?: boolean;
  /** Whether the first schedule waits for its items, because another tool is still installing them. @default false */
  awaitsItems?: boolean;
  resourcesOf(addons: string[]): pulumi.Resource[];
  /** Returns a namespace and its Secrets, if Pulumi has registered them. */
  contentsOf(namespace: string): pulumi.Resource[];
}

export class BackupSteps {
  readonly hold: Command;
  private readonly name: string;
  private readonly args: BackupStepsArgs;
  private readonly platform: StepPlatform;
  private readonly hooks: BackupHooks;
  private readonly commands = new Map<string, Command>();
  private readonly waiting: ReadonlyMap<BackupItem, string[]>;
  private readonly network: ReadonlySet<string>;
  private failing?: Promise<BackupItem[]>;

  constructor(name: string, args: BackupStepsArgs, platform: StepPlatform) {
    this.name = name;
    this.args = args;
    this.platform = platform;
    const {
      addons,
      backups: { items },
    } = args;
    this.hooks = backupHooks(name, args, (resource) => this.commands.get(resource));
    this.hold = this.step("hold", items, {
      hooks: this.hooks.hold,
      dependsOn: items.flatMap(({ namespace }) => platform.contentsOf(namespace)),
    });
    this.waiting = new Map(items.map((item) => [item, waitingFor(item, addons)]));
    this.network = withDependencies(
      addons.flatMap((addon) => (addon.provides.includes("cni") ? addon.name : [])),
      addons,
    );
  }

  /** Returns the steps that an add-on waits for. Nodes become ready even if the bucket does not answer. */
  before(addon: string): pulumi.Resource[] {
    if (this.network.has(addon)) return [];
    const items = this.args.backups.items.filter((item) => this.waitsFor(addon, item));
    return [this.hold, ...items.map((item) => this.restore(item))];
  }

  private waitsFor(addon: string, item: BackupItem): boolean {
    if (this.waiting.get(item)?.includes(addon)) return true;
    if (item.kind !== "secret") return false;
    // A Secret must be restored before a chart generates a new one, which a hold cannot prevent. So all add-ons wait
    // for its restore. If it was only just added to the backups, only Argo CD, Flux and Sveltos wait.
    const isNew = this.args.scheduled?.items.every((other) => itemId(other) !== itemId(item));
    return !isNew || deliveryAddons.includes(addon);
  }

  /** Registers the remaining restores, and the step that schedules the backups. Call it after all add-ons. */
  finish(): void {
    const { addons, backups, access, password } = this.args;
    const { items, ...settings } = backups;
    if (items.length === 0) return;
    const dependsOn = [
      ...this.platform.resourcesOf(addons.map(({ name }) => name)),
      ...items.map((item) => this.restore(item)),
    ];
    // With the password in it, the digest tells nothing about the bucket's secret.
    const digest = pulumi.all([access, password]).apply((values) => sha256(JSON.stringify([...values, settings])));
    this.step(
      "schedule",
      items,
      { hooks: this.hooks.schedule, dependsOn: [...dependsOn, this.keepGoodBackups()] },
      {
        ORRERY_BACKUP_SETTINGS: pulumi.unsecret(digest),
        ...(backups.barmanPlugin && { ORRERY_BARMAN_PLUGIN: "true" }),
        ORRERY_PRESENT_ITEMS: pulumi.jsonStringify(this.present(dependsOn)),
      },
    );
  }

  /** Returns a resource that the schedule depends on anyway, once the run has checked the backups of the volumes. */
  private async keepGoodBackups(): Promise<pulumi.Resource> {
    const { clusterUid, isParked } = this.platform;
    const keep = liveQuery(undefined, () => keepScheduledBackups(this.name, this.args, clusterUid, this.hold));
    // The engine reports a failure of the step that it waits for.
    if (!pulumi.runtime.isDryRun() && !this.args.deployed.isDestroyed && !isParked) await bestEffort(keep());
    return this.hold;
  }

  private restore(item: BackupItem): Command {
    const { resourcesOf, contentsOf } = this.platform;
    const dependsOn = [this.hold, ...resourcesOf(neededFor(item, this.args.addons)), ...contentsOf(item.namespace)];
    return this.step(`restore-${item.kind}-${item.namespace}.${item.name}`, [item], {
      hooks: this.hooks.restore,
      dependsOn: [...dependsOn, bestEffort(this.postponeIfFailing(item)).then(() => this.hold)],
    });
  }

  /**
   * The engine starts no step after one has failed. A restore that is going to fail therefore waits for all add-ons
   * that do not need it. The state does not record this order.
   */
  private async postponeIfFailing(item: BackupItem): Promise<void> {
    const { addons, deployed, downstream } = this.args;
    if (pulumi.runtime.isDryRun() || deployed.isDestroyed || downstream) return;
    this.failing ??= failingRestores(this.name, this.args, this.platform.clusterUid, this.hold);
    const failing = await this.failing;
    if (!failing.includes(item)) return;
    const waiting = addons.map(({ name }) => name).filter((name) => failing.some((each) => this.waitsFor(name, each)));
    await whenRegistered(this.platform.resourcesOf(independentOf(waiting, addons)));
  }

  /** Only asks the cluster while an item is new or missing, because Git can create it at any time. */
  private present(resources: pulumi.Resource[]): pulumi.Output<Record<string, string>> {
    const {
      backups: { items },
      scheduled,
      isRefreshed,
      comparesData,
      kubeconfig,
      deployed,
      downstream,
    } = this.args;
    const warn = warningLog(downstream);
    const command = orrery(`up ${pulumi.getStack()}`);
    const ask = liveQuery({}, async (config: string, uid: string) => {
      const waits = this.platform.awaitsItems && uid !== scheduled?.clusterUid && !pulumi.runtime.isDryRun();
      const awaited = items.filter((item) => this.args.hasGitApps || canBeCreatedBy(this.args.addons, item));
      const found = await observe(async () => {
        const { kubectl } = LiveCluster.at(downstream ? await readKubeconfig(config, downstream.name) : config);
        return waits ? awaitedItems(items, kubectl, hookLog("info"), awaited) : presentItems(items, kubectl);
      });
      if (!found.isKnown) {
        warn(`cannot list the data to back up: ${found.reason}`, { reason: "pending-backup" });
        return knownIn(uid);
      }
      for (const item of missingItems({ items, present: found.value })) {
        const needs = item.kind === "volume" ? "it is bound and VolSync is installed" : "it exists";
        warn(`${itemId(item)} has no scheduled backups yet; when ${needs}, run ${command}`, {
          reason: "pending-backup",
        });
      }
      const hasNew = Object.keys(found.value).some((id) => !(id in knownIn(uid)));
      return comparesData && !hasNew ? knownIn(uid) : found.value;
    });
    const ids = pulumi.all(resources.map((resource) => (resource as pulumi.CustomResource).id));
    const { clusterUid } = this.platform;
    const stored = scheduled?.present ?? {};
    const knownIn = (uid: string): Record<string, string> => (uid === scheduled?.clusterUid ? stored : {});
    const live = (): pulumi.Output<Record<string, string>> =>
      pulumi.unsecret(pulumi.all([clusterUid, kubeconfig, ids]).apply(([uid, config]) => ask(config, uid)));
    if (deployed.isDestroyed) return clusterUid.apply(knownIn);
    const isComplete =
      missingItems({ items, present: stored }).length === 0 && Object.keys(stored).length === items.length;
    // `startEmpty` accepts an item that was created again, so the state must get its new UID.
    const acceptsNew = items.some(({ startEmpty }) => startEmpty);
    // A saved plan lacks the dependencies that a callback adds after an unknown value.
    if (!isComplete || isRefreshed || acceptsNew) return live();
    return clusterUid.apply((uid) => (uid === scheduled?.clusterUid ? pulumi.output(stored) : live()));
  }

  private step(
    step: string,
    items: readonly BackupItem[],
    opts: pulumi.CustomResourceOptions,
    more: { [Key in keyof StepEnvironment]?: pulumi.Input<string> } = {},
  ): Command {
    const name = `${this.name}-backups-${step}`;
    const { parent, clusterUid, isParked } = this.platform;
    const place = {
      ORRERY_CLUSTER_UID: clusterUid,
      ...(this.args.downstream && { ORRERY_DOWNSTREAM: this.args.downstream.name }),
    };
    const environment = { ORRERY_BACKUP_ITEMS: JSON.stringify(items), ...place, ...more };
    const command =
      this.commands.get(name) ??
      new Command(
        name,
        { environment, addPreviousOutputInEnv: false },
        { ...opts, parent, ...(isParked && { ignoreChanges: ["environment"] }) },
      );
    this.commands.set(name, command);
    return command;
  }
}
