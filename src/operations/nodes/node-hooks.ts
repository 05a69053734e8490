/**
 * Connects the operations on a cluster's nodes to Pulumi's resource hooks. "The engine" is Pulumi's, and "the gate" is
 * the health check and drain that every change of a running node passes.
 */
import { AsyncResource } from "node:async_hooks";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import { aboutThisStack } from "../../config/hint-context.ts";
import { separation } from "../../config/host-groups.ts";
import type { Canaries } from "../../model/canaries.ts";
import { requireCredential } from "../../model/credentials.ts";
import type { PlannedChange } from "../../model/effects.ts";
import type { UpgradeTimes, Versions } from "../../model/facts.ts";
import { messageOf } from "../../model/message.ts";
import { observe } from "../../model/observation.ts";
import type { MaybeObserved } from "../../model/observed.ts";
import { once } from "../../model/once.ts";
import { types } from "../../model/resource-types.ts";
import { isPartial } from "../../model/selection.ts";
import { allowed, unknown, type Verdict } from "../../model/verdict.ts";
import type { ProxmoxApi } from "../../proxmox/api.ts";
import { ApartRule, haHost } from "../../proxmox/ha/anti-affinity.ts";
import { HaMembership } from "../../proxmox/ha/membership.ts";
import { VmDrives } from "../../proxmox/vms/vm-drive.ts";
import { requireDeletable } from "../../proxmox/vms/vm-lock.ts";
import type { MachineContext } from "../../talos/infrastructure.ts";
import { whileAnswering } from "../../util/idle-timeout.ts";
import type { GateNode } from "../clients/cluster-nodes.ts";
import { LiveCluster } from "../clients/live-cluster.ts";
import { previewInstallation } from "../configuration/first-configuration.ts";
import type { PublicValues } from "../configuration/public-values.ts";
import type { DeployedStack } from "../guards/deployed-stack.ts";
import { keepConfigurations, replacedMachine } from "../guards/replacement-hooks.ts";
import { vipHolder } from "../health/vip.ts";
import { knownValue, requireKnown, savesPlan } from "../hooks/after-up.ts";
import { endsWithEngine } from "../hooks/ends-with-engine.ts";
import { engineCommand } from "../hooks/engine-command.ts";
import { guardHook, type Step } from "../hooks/guard-hooks.ts";
import {
  deletionLog,
  hookLog,
  previewHook,
  resourceHook,
  upgradeLog,
  valuesLog,
  whenKnown,
  whenRegistered,
} from "../hooks/hooks.ts";
import { apiOfRun } from "../hooks/run-api.ts";
import { statusLog } from "../hooks/status-log.ts";
import type { StoreAccess } from "../snapshots/store.ts";
import type { PlannedSystems } from "../upgrade/catch-up.ts";
import { revertedUpgrade } from "../upgrade/upgrade-order.ts";
import { locateNodes } from "./address-moves.ts";
import { unknownChange } from "./configuration-preview.ts";
import { createOperations, type NodeOperations } from "./node-operations.ts";
import { addNodeGuards } from "./node-preflight.ts";
import { Repairs, sparedNodes } from "./repairs.ts";
import { type PlannedRepairs, RolloutEnd } from "./rollout-end.ts";
import { RolloutLock } from "./rollout-lock.ts";
import { runningCluster, withSystems } from "./running-cluster.ts";
import { UpgradeHooks } from "./upgrade-hooks.ts";
import { observeDiskUse } from "./vms/disk-use.ts";
import { withErasureMarks } from "./vms/erasure-hooks.ts";
import { vmHooks } from "./vms/update-hooks.ts";

/** Time for a preview to wait for Pulumi outputs, in milliseconds. Known outputs resolve at once, and others never. */
const knownWithinMs = 2_000;

interface NodeHooksArgs extends Pick<MachineContext, "facts" | "config" | "shared" | "image" | "emptiedNode"> {
  /** Cluster in the state of the stack, with the answers of the running systems. */
  deployed: MaybeObserved;
  /** Nodes that run the Talos version of another Orrery release before the rest of the cluster. @default none */
  canaries?: Canaries;
  /** The Talos images and Kubernetes versions that the nodes must run. */
  systems: PlannedSystems;
  talosconfig: pulumi.Output<string>;
  snapshots: { folder: string; password: pulumi.Output<string> };
  /** Bucket that also receives the snapshots. @default none */
  backupStore?: pulumi.Output<StoreAccess>;
  configurations: Map<string, pulumi.Output<string>>;
  /** State of the stack. If the whole cluster is being destroyed, its nodes do not leave it one by one first. */
  deployedStack: DeployedStack;
  /** Whether the run only installs the lost nodes, so that a snapshot of etcd can be restored. @default false */
  awaitsEtcd?: boolean;
  /** Whether the Orrery CLI started this preview, and corrects the state before it deploys. @default false */
  correctsState?: boolean;
  /** Runs once before the first node gets another configuration, and can reject all changes. */
  beforeChanges: () => Promise<void>;
  /** Returns the values of a node that a preview can print. */
  publicValues: (node: string) => PublicValues;
  resourceOf: (node: string) => pulumi.Resource | undefined;
  machineOf: (node: string) => pulumi.Resource | undefined;
  /** Returns whether the engine deletes a node's configuration because it is about to replace its VM. */
  isMachineReplaced: (node: string) => boolean;
}

/** Hooks of a cluster. All nodes share them: a hook knows its node from the name of the resource. */
export class NodeHooks {
  /** Hooks for VMs: disks and networks only change while the cluster tolerates it. */
  readonly machine: pulumi.ResourceHookBinding;
  /** Hooks for machine configurations: they change through the gate, and nodes leave the cluster before a deletion. */
  readonly configuration: pulumi.ResourceHookBinding;
  /** Hooks for the resource that stands for the cluster's upgrade. */
  readonly upgrade: UpgradeHooks;
  /** Waits until the control planes have installed Talos. */
  readonly beforeBootstrap: pulumi.ResourceHook;
  /**
   * Rolls nodes back after the user has reverted an interrupted upgrade in the stack file. @default nothing to revert
   */
  readonly revert?: pulumi.ResourceHook;
  /** Versions of a reverted upgrade, until no node runs them. */
  revertedUpgrade?: Versions;
  /** Durations of the last upgrade, which can be part of this run. */
  upgradeTimes?: UpgradeTimes;

  private readonly name: string;
  private readonly args: NodeHooksArgs;
  private readonly isPreview = pulumi.runtime.isDryRun();
  private readonly stack = pulumi.getStack();
  private readonly reportDeletion = deletionLog();
  private readonly proxmox: ProxmoxApi;
  /** Folder for local notes of which disks were erased, until their PVCs are marked. Unset during an etcd recovery. */
  private readonly erasureFolder?: string;
  private readonly lock: RolloutLock;
  private readonly repairs: Repairs;
  private readonly operations: () => Promise<NodeOperations>;
  private readonly beforeChanges: () => Promise<void>;
  private isBootstrapping = false;
  private hasFailed = false;

  constructor(component: pulumi.Resource, name: string, args: NodeHooksArgs) {
    const { facts, deployed, talosconfig, configurations, snapshots, backupStore } = args;
    this.name = name;
    this.args = args;
    this.proxmox = apiOfRun(args.shared.proxmox);
    // The folder with the cluster's credentials is next to that of the snapshots.
    if (deployed.isBootstrapped && !args.awaitsEtcd) this.erasureFolder = join(dirname(snapshots.folder), name);
    const [log, report] = [hookLog("warn", component), hookLog("info", component)];
    // Log announcements without a component, so that the `orrery` CLI hides them: it has already shown the plan.
    const announce = hookLog("info");
    const progress = statusLog(component);
    const isNewCluster = !deployed.isBootstrapped && !args.awaitsEtcd;
    // Count the deployed nodes too: a removed control plane node stays an etcd member until the new nodes have their
    // planned Talos.
    const members = [...facts.nodes, ...[...deployed.nodes].map(([node, { role }]) => ({ name: node, role }))];
    const names = new Set(members.flatMap((node) => (node.role === "controlplane" ? node.name : [])));
    const situation = { isNewCluster, hasEtcdPair: deployed.isBootstrapped && !args.awaitsEtcd && names.size === 2 };
    const cluster = withSystems(runningCluster(facts, talosconfig), facts, args.systems.nodes, situation);
    this.lock = new RolloutLock({ cluster, command: "up", progress });
    this.lock.check = () => args.deployedStack.requireLatestState?.();
    const spared = sparedNodes(engineCommand().selection, deployed.urns);
    this.repairs = new Repairs(component, name, deployed.lastRepair, spared);
    this.upgradeTimes = deployed.upgradeTimes;
    const reportUpgrade = upgradeLog(component);
    const values = { publicOf: args.publicValues, report: valuesLog(args.resourceOf) };
    // `--target` or `--exclude` can skip the build of the installer image, and the configurations then stay unknown in
    // the update too. Waiting for them would never end, so the hooks fail instead.
    const canStayUnknown = savesPlan() || (!this.isPreview && isPartial(engineCommand().selection));
    this.operations = once(
      AsyncResource.bind(async () =>
        createOperations({
          ...{ ...args, log, announce, report, progress, lock: this.lock, proxmox: this.proxmox, spared },
          cluster: await locateNodes(cluster, deployed),
          machineConfiguration: (node) => {
            const text = configurations.get(node) ?? pulumi.output("");
            return canStayUnknown ? requireKnown(text, `the installer of ${node} does not exist yet`) : whenKnown(text);
          },
          values,
          erasureFolder: this.erasureFolder,
          reportUpgrade,
          snapshot: {
            folder: snapshots.folder,
            password: () => whenKnown(snapshots.password),
            store: async () => backupStore && whenKnown(backupStore),
          },
          beforeRepair: (nodes) => this.repairs.requireUpdate(nodes),
          beforeUpgrade: () => this.upgrade.requireWhole(),
          measured: (times) => {
            this.upgradeTimes = { ...this.upgradeTimes, ...times };
          },
        }),
      ),
    );
    this.beforeChanges = once(args.beforeChanges);
    this.upgrade = new UpgradeHooks(component, name, { ...args, upgradeBefore: (node) => this.upgradeBefore(node) });
    args.deployedStack.preflight?.beforeTargets(() => this.upgrade.verdictOnTargets());
    this.machine = this.withErasure(this.withPreviewedSteps("machine", this.machineHooks()));
    const configuration = this.withPreviewedSteps("configuration", this.configurationHooks());
    const { beforeCreate = [], ...others } = this.withUpgrade(this.withFirstBoot(configuration));
    this.configuration = { ...others, beforeCreate: [keepConfigurations(name, args.deployedStack), ...beforeCreate] };
    this.beforeBootstrap = resourceHook(`${name}-installed`, () =>
      this.step(async ({ end: { arrival } }) => {
        await arrival.beforeBootstrap();
        this.isBootstrapping = true;
      }),
    );
    this.revertedUpgrade = revertedUpgrade(deployed, facts.release, args.image.schematic);
    this.revert = this.revertedUpgrade && this.revertHook();
    if (cluster.offline) this.setAsideBeforeCharts();
  }

  /** Must be called when all configurations have changed. */
  endRollout(): Promise<void> {
    return this.lock.end();
  }

  /**
   * Restores nodes that are outside the cluster although the engine sees no change. A preview only reports them.
   * @param changed resolves when the resources of the nodes have changed
   * @returns names of the nodes that are still absent: all of them in a preview
   * @throws Error if one of them does not become healthy in time
   */
  rejoin(changed: Promise<unknown>): Promise<PlannedRepairs> {
    const repair = endsWithEngine(async () => {
      const { lock, repairs, proxmox, stack, isPreview, isBootstrapping } = this;
      const end = new RolloutEnd({ ...this.args, lock, repairs, proxmox, stack, isPreview, isBootstrapping });
      const planned = await end.run((await this.operations()).end);
      if (Object.values(planned).flat().length > 0) await this.announceRepairs();
      return planned;
    });
    return this.repairs.during(async () => {
      const { nodes } = this.args.deployed;
      // If a new VM gets an ID, this run is an update and not a refresh or destroy, so repairs are allowed.
      for (const { name } of this.args.facts.nodes.filter(({ name }) => nodes.get(name)?.vmId === undefined)) {
        const vm = this.args.machineOf(name) as pulumi.CustomResource | undefined;
        vm?.id.apply((id) => id && this.repairs.noteUpdate());
        if (vm && this.isPreview) this.repairs.noteUpdate();
      }
      // Ctrl-C doesn't end this wait, because the hook that it interrupts already reports the error.
      await changed;
      return repair();
    });
  }

  /** Returns the control plane that holds the VIP; undefined in a preview, or if it is unknown. */
  async vipHolder(): Promise<string | undefined> {
    const { talosconfig, isBootstrapped, endpoint = this.args.facts.addresses.endpoint } = this.args.deployed;
    if (this.isPreview || !talosconfig || !isBootstrapped) return undefined;
    const { options, created } = await this.operations();
    const running = options.cluster.nodes.filter(
      (node) => node.role === "controlplane" && !created.configurations.has(node.name),
    );
    const live = new LiveCluster({ ...options.cluster, talosconfig: async () => talosconfig() });
    const holder = await observe(async () => vipHolder(running, endpoint, (await live.connect()).talosctl));
    return holder.isKnown ? holder.value : undefined;
  }

  /** Returns whether the nodes run the planned versions. An `up --target` can skip the upgrade. */
  async isUpgraded(): Promise<boolean> {
    const texts = await Promise.all([...this.args.configurations.values()].map(knownValue));
    return !texts.includes(undefined) && (await this.operations()).isUpgraded();
  }

  /**
   * Runs a hook's work as a step of the rollout. That proves that the run is an update, so node repairs are allowed.
   */
  private step<T>(work: (operations: NodeOperations) => Promise<T>): Promise<T> {
    this.repairs.noteUpdate();
    const result = this.lock.step(async () => work(await this.operations()));
    // biome-ignore lint/plugin: the caller gets the error from `result`
    result.catch(() => {
      this.hasFailed = true;
    });
    return result;
  }

  /** Runs the steps of a node's `beforeUpdate` hook up to and including the cluster's upgrade, in the same order. */
  private upgradeBefore(name: string): Promise<void> {
    return this.step(async ({ created, configurations: { changes, moves, newEndpoint, repairFirst } }) => {
      // Stop after a failed node. With `--continue-on-error`, the engine only skips resources that have a stored
      // dependency on the failed resource.
      if (this.hasFailed) throw new Error("the upgrade has not begun, because the change of a node has failed");
      if (created.configurations.has(name)) return changes.beforeJoin();
      await this.beforeChanges();
      await moves.moveDisplaced();
      await repairFirst.run(name);
      await newEndpoint?.before(name);
      const { deployed, facts } = this.args;
      const isMoved = facts.nodes.some(
        (node) => node.name === name && node.addresses[0] !== deployed.nodes.get(name)?.address,
      );
      // A node that gets a new address starts the upgrade later, after the checks of that move.
      if (!isMoved) await changes.upgradeBefore(name);
    });
  }

  /** Adds a hook that notes in a preview that `up` would run a {@link step}. */
  private withPreviewedSteps(kind: string, hooks: pulumi.ResourceHookBinding): pulumi.ResourceHookBinding {
    if (!this.isPreview) return hooks;
    const note = resourceHook(`${this.name}-${kind}-step`, () => this.repairs.noteUpdate(), { onDryRun: true });
    const noted = (list: pulumi.ResourceHookBinding["beforeCreate"]) => (list?.length ? [...list, note] : list);
    return { ...hooks, beforeCreate: noted(hooks.beforeCreate), beforeUpdate: noted(hooks.beforeUpdate) };
  }

  /** Tells the upgrade about each configuration that a preview plans, and stops all of them after a failed upgrade. */
  private withUpgrade(hooks: pulumi.ResourceHookBinding): pulumi.ResourceHookBinding {
    const hook = this.isPreview
      ? resourceHook(`${this.name}-planned`, ({ name }) => this.upgrade.notePlanned(name), { onDryRun: true })
      : resourceHook(`${this.name}-upgraded`, () => this.upgrade.requireNoFailure());
    const { beforeCreate = [], beforeUpdate = [] } = hooks;
    return { ...hooks, beforeCreate: [hook, ...beforeCreate], beforeUpdate: [hook, ...beforeUpdate] };
  }

  /** Waits for a new VM to boot before the provider connects, because the provider's timeout names no cause. */
  private withFirstBoot(hooks: pulumi.ResourceHookBinding): pulumi.ResourceHookBinding {
    if (this.isPreview) return hooks;
    const booted = resourceHook(`${this.name}-booted`, ({ name }) =>
      this.lock.step(async () => {
        const { options, configurations } = await this.operations();
        const node = options.cluster.nodes.find((each) => each.name === name);
        if (node) await configurations.firstBoots.require(node);
      }),
    );
    return { ...hooks, beforeCreate: [...(hooks.beforeCreate ?? []), booted] };
  }

  /**
   * Makes a preview show a change if `up` would repair nodes. The change is to a no-op resource (see `repairs.ts`),
   * which `up` updates to prove that it is not a destroy or a refresh, unless a {@link step} has proven that.
   */
  private async announceRepairs(): Promise<void> {
    const { facts, resourceOf, deployed } = this.args;
    await whenRegistered(facts.nodes.flatMap(({ name }) => resourceOf(name) ?? []));
    if (!this.revert && deployed.isBootstrapped) this.repairs.announce();
  }

  private withErasure(hooks: pulumi.ResourceHookBinding): pulumi.ResourceHookBinding {
    const { facts, deployed, configurations } = this.args;
    if (this.isPreview || !this.erasureFolder) return hooks;
    return withErasureMarks(this.name, hooks, {
      api: this.proxmox,
      deployed,
      talos: facts.release.talos,
      isImported: (node) => facts.nodes.some((each) => each.name === node && each.vm?.isImported),
      erasureFolder: this.erasureFolder,
      configurationOf: (node) =>
        requireKnown(configurations.get(node) ?? pulumi.output(""), "its configuration is not known yet"),
    });
  }

  private machineHooks(): pulumi.ResourceHookBinding {
    const { facts, shared, image, machineOf } = this.args;
    return vmHooks(this.name, {
      step: (work) => this.step(({ vms }) => work(vms)),
      end: () => this.lock.end(),
      drainsForDisks: async (node) => {
        const { diskGate } = (await this.operations()).vms;
        const mayDrain = await whileAnswering(() => observe(() => diskGate.mayDrain(node)));
        return mayDrain?.isKnown ? mayDrain.value : undefined;
      },
      pairProblem: async (node) => (await this.operations()).previews.pairProblem(node),
      machineOf,
      describeDrain: async (node) => (await this.operations()).previews.describeDrains([node]),
      isImported: (node) => facts.nodes.some((each) => each.name === node && each.vm?.isImported),
      deployedNode: (node) => this.args.deployed.nodes.get(node),
      recordOf: (node) => this.args.deployed.vmRecords?.vms[node],
      keptInputs: (node) => this.args.deployedStack.keptInputs.get(node) ?? [],
      allowDataLoss: this.args.config.allowDataLoss,
      diskEncryption: this.args.config.machine.diskEncryption,
      diskUse: async (removal) => observeDiskUse(facts.release.talos, this.args.deployed, removal),
      areSeparate: (hosts) => separation(shared.proxmox, hosts) !== undefined,
      site: { stack: this.stack, storages: shared.proxmox.storages },
      drives: new VmDrives(this.proxmox),
      apartRule: new ApartRule(this.proxmox.of(haHost(facts.nodes)), facts.name),
      haMembership: new HaMembership(this.proxmox),
      api: this.proxmox,
      bootImageOn: (host) => image.fileIds[host],
    });
  }

  private configurationHooks(): pulumi.ResourceHookBinding {
    const { name, isPreview } = this;
    const { facts, deployed, resourceOf } = this.args;
    const metal = new Set(facts.nodes.filter((node) => node.metal).map((node) => node.name));
    const before = resourceHook(`${name}-gate`, ({ name: node, newInputs }) =>
      this.step(async ({ configurations: { changes, moves, newEndpoint, repairFirst, firstBoots } }) => {
        await this.beforeChanges();
        await moves.moveDisplaced();
        await repairFirst.run(node);
        await newEndpoint?.before(node);
        await moves.move(node);
        await changes.before(node, newInputs?.endpoint);
        firstBoots.exempt(node);
      }),
    );
    const join = resourceHook(`${name}-join`, ({ name: node, newInputs }) =>
      this.step(async ({ configurations: { changes, isUpgrade } }) => {
        if (isUpgrade) await changes.beforeJoin();
        if (metal.has(node)) await changes.beforeInstall(node, newInputs?.endpoint);
      }),
    );
    const renaming = async (node: string) => (await this.operations()).configurations.renaming(node);
    const rename = isPreview
      ? previewHook(
          `${name}-what-is-renamed`,
          async (args) => (await (await renaming(args.name))?.describe()) ?? this.describeInstallation(args.name),
          resourceOf,
        )
      : resourceHook(`${name}-rename`, (args) => this.step(async () => (await renaming(args.name))?.run()));
    const after = resourceHook(`${name}-healthy`, ({ name: node }) =>
      this.step(async ({ configurations: { changes } }) => changes.after(node)),
    );
    // No other hook runs after a failed update, so this one takes the node out of the gate and releases the lock.
    const failed = new pulumi.ErrorHook(
      `${name}-not-applied`,
      aboutThisStack(async ({ name: node }) => {
        this.hasFailed = true;
        await this.step(async ({ configurations: { changes } }) =>
          changes.after(node, "failed").finally(() => this.lock.end()),
        );
        return false;
      }),
    );
    addNodeGuards({ before, rename }, this.args, this.operations, (node) => this.removalVerdict(node));
    const mayUpgrade = (deployed.release?.kubernetes ?? facts.release.kubernetes) !== facts.release.kubernetes;
    return {
      beforeCreate: [...(metal.size > 0 ? [rename] : []), ...(mayUpgrade || metal.size > 0 ? [join] : [])],
      beforeUpdate: [
        isPreview ? previewHook(`${name}-what-changes`, (args) => this.describeChange(args.name), resourceOf) : before,
      ],
      afterUpdate: [after],
      onError: [failed],
      beforeDelete: [
        isPreview
          ? guardHook("node-removal", `${name}-leave`, (args) => this.describeLoss(args))
          : resourceHook(`${name}-leave`, (args) => this.lock.step(() => this.leave(args))),
      ],
    };
  }

  /**
   * Isolates offline nodes before any Helm release changes. Helm waits for DaemonSets, and can run before any node
   * changes.
   */
  private setAsideBeforeCharts(): void {
    const hook = resourceHook(`${this.name}-set-aside`, async () => (await this.operations()).end.setAside.run());
    pulumi.runtime.registerStackTransformation(({ type, props, opts }) => {
      if (type !== types.helmRelease) return undefined;
      const { beforeCreate = [], beforeUpdate = [] } = opts.hooks ?? {};
      const hooks = { ...opts.hooks, beforeCreate: [...beforeCreate, hook], beforeUpdate: [...beforeUpdate, hook] };
      return { props, opts: { ...opts, hooks } };
    });
  }

  private revertHook(): pulumi.ResourceHook {
    const revert = async ({ configurations: { changes } }: NodeOperations) => {
      await changes.beforeJoin();
      this.revertedUpgrade = undefined;
    };
    const describe = async (): Promise<PlannedChange> => {
      const { describeUpgrade } = (await this.operations()).previews;
      const problem = (await whileAnswering(() => describeUpgrade().then(() => "", messageOf))) ?? "no node answers";
      const effect = this.args.canaries ? "continues with the canaries" : "returns nodes to the previous release";
      return { what: `${effect}${problem ? `; their versions are unknown, because ${problem}` : ""}`, impact: "none" };
    };
    return this.isPreview
      ? previewHook(`${this.name}-what-reverts`, describe, this.args.resourceOf)
      : resourceHook(`${this.name}-revert`, () => this.step(revert));
  }

  private async leave({ name: node, oldInputs }: pulumi.ResourceHookArgs): Promise<void> {
    const { vmId, live, foundAt, bootAddresses: [first = ""] = [] } = this.args.deployed.nodes.get(node) ?? {};
    // Use the VM's cloud-init address if the stored inputs lack `node`, as when the VM has waited for its host.
    const { node: stored = first, endpoint } = oldInputs as { node?: string; endpoint?: string };
    const address = foundAt ?? stored;
    // Refuse a replacement of the VM here. The VM's own hook would refuse after the configuration is deleted, and the
    // next `up` would create the configuration again, which skips the gate.
    if (this.args.isMachineReplaced(node)) throw new Error(replacedMachine(node));
    const { configurations, options } = await this.operations();
    const { removal } = configurations;
    if (!this.args.deployedStack.isDestroyed) {
      if (vmId !== undefined && live && !live.isOffline) {
        await requireDeletable(this.proxmox, { vmId, host: live.host }, `${node} was not removed`, options.progress);
      }
      return removal.leave({ name: node, address, keepsRunning: endpoint !== undefined });
    }
    // Reset bare-metal machines, or they would keep running a destroyed cluster whose credentials are deleted.
    if (endpoint !== undefined) await removal.reset({ name: node, address });
    await this.resetUnrecorded();
  }

  /**
   * During a destroy, resets bare-metal machines that run a configuration which is not in the state, because the
   * response to it was lost. Before the first successful `up`, a destroy might only be noticed when the cluster's
   * secrets are deleted. In that case, this resets the other bare-metal machines too, except imported ones in `kept`.
   */
  readonly resetUnrecorded = once(async (): Promise<void> => {
    const { deployedStack } = this.args;
    if (deployedStack.isReplaced()) return;
    const { configurations, options, created } = await this.operations();
    const { removal } = configurations;
    const reset = async (node: GateNode): Promise<void> => {
      if (!deployedStack.isDestroyed && node.isKept) return;
      if (created.configurations.has(node.name)) await removal.resetIfRunning(node);
      else if (!deployedStack.isDestroyed) await removal.reset(node);
    };
    await Promise.all(options.cluster.nodes.filter((node) => node.macAddresses).map(reset));
  });

  /** Returns what {@link leave} will decide. The plan has checked that Proxmox VE would delete the VM. */
  private async removalVerdict(node: string): Promise<Verdict> {
    return (await this.operations()).configurations.removal.verdict(node);
  }

  private async describeInstallation(name: string): Promise<PlannedChange | undefined> {
    const { cluster } = (await this.operations()).options;
    const node = cluster.nodes.find((each) => each.name === name);
    // Use the stored credentials. The preview of a new cluster has none, but maintenance mode needs none either.
    const talosconfig = async (): Promise<string> =>
      requireCredential(this.args.deployed.talosconfig?.(), "talosconfig");
    return node?.installDisk ? previewInstallation(node, { ...cluster, talosconfig }) : undefined;
  }

  private async describeChange(node: string): Promise<PlannedChange | undefined> {
    const { options, previews, configurations } = await this.operations();
    if (previews.isMissing(node)) return undefined;
    // If the cluster's secrets are recreated, their values are unknown before the update.
    const known = Promise.all([options.machineConfiguration(node), options.cluster.talosconfig()]);
    const given = await Promise.race([observe(() => known), sleep(knownWithinMs, undefined, { ref: false })]);
    if (!given?.isKnown) return unknownChange("its configuration depends on results of `up`");
    const change = await configurations.preview.describe(node);
    if (change?.impact !== "unknown") await previews.describeAlarm();
    return change;
  }

  private async describeLoss({ name: node, urn, oldInputs }: Step): Promise<Verdict> {
    if (this.args.deployedStack.isDestroyed) return allowed;
    const { nodes } = this.args.facts;
    if (!nodes.some(({ name }) => name === node)) {
      const isReset =
        oldInputs?.endpoint !== undefined && !nodes.some(({ addresses }) => addresses[0] === oldInputs.node);
      this.reportDeletion({ what: "leaves the cluster", impact: isReset ? "wipe" : "drain" }, urn);
    }
    const drains = (await this.operations()).previews.describeDrains([node]);
    const verdict = await whileAnswering(() => this.removalVerdict(node)).finally(() => drains);
    return verdict ?? unknown(`cannot check which volumes ${node} has: the cluster does not answer`);
  }
}
