/**
 * The steps before and after a Pulumi provider changes a running node. This file decides what a change needs, such as a
 * reboot. The gate (`gate.ts`) waits until the cluster can lose the node, and drains it. docs/development/design.md draws the path.
 */

import { messageOf } from "../../model/message.ts";
import { offlineHint } from "../../model/offline.ts";
import { changedPathsOf } from "../../talos/config/configuration-diff.ts";
import { waitUntil } from "../../util/wait.ts";
import { isUnbootstrapped } from "../clients/bootstrap-state.ts";
import { nodeOf } from "../clients/cluster-description.ts";
import { controlPlanesOf, type EtcdHealth, type GateNode } from "../clients/cluster-nodes.ts";
import { alarmTypes } from "../clients/etcd-status.ts";
import type { Tools } from "../clients/live-cluster.ts";
import { Operation, type OperationOptions } from "../clients/operation.ts";
import { reporting } from "../clients/progress.ts";
import { changesBootSettings, changesOnlyInstaller } from "../configuration/boot-settings.ts";
import { configurationProblem } from "../configuration/configuration-problem.ts";
import { requireInstallable } from "../configuration/first-configuration.ts";
import { changedUplinkKeys } from "../configuration/uplink-settings.ts";
import { Lock } from "../guards/lock.ts";
import { refusal } from "../health/gate-errors.ts";
import { readEtcdHealth } from "../health/health.ts";
import { changesLeaders } from "../health/leader-election.ts";
import type { GateOptions, NodeUpdate } from "../health/rollout-state.ts";
import { ofNodes, withCauses } from "../health/wait-causes.ts";
import { WaveRequest } from "../health/wave-request.ts";
import { sameVersions, versionsIn } from "../observed/configured-versions.ts";
import {
  describeMissing,
  findMachine,
  movedProblem,
  secondMachineProblem,
  unknownMachineProblem,
} from "../observed/find-machine.ts";
import { repairEtcd } from "./etcd-repair.ts";
import { Gate, type Outcome } from "./gate.ts";
import { UplinkTrial } from "./uplink-trial.ts";

/** Time for a new VM to start from its boot image. */
const bootSeconds = 180;

/** The steps before a node passes the gate. Each can reject the change. */
export interface ChangeGuards {
  /** Brings absent nodes back first, because the cluster might not tolerate losing another node. */
  rejoin: (change: "machines" | "configurations") => Promise<void>;
  /** Clears an etcd alarm by applying the stack file's larger quota, and throws if that isn't possible. */
  endAlarm: () => Promise<void>;
  /** Upgrades the cluster to the versions of its new configurations, once in a run. */
  upgrade: () => Promise<void>;
  /** Runs when a node's next configuration has passed its checks. */
  prepare: (node: GateNode, running: string, next: string, tools: Tools) => Promise<void>;
}

const nothing = async (): Promise<void> => {};

/**
 * Guards that do nothing, for a change that must not repair or upgrade the cluster first. The gate then refuses the
 * change if a node is absent or etcd has an alarm.
 */
export const gateOnly: ChangeGuards = { rejoin: nothing, endAlarm: nothing, upgrade: nothing, prepare: nothing };

export interface NodeChangesOptions extends OperationOptions, GateOptions, ChangeGuards {
  /** Nodes whose configurations are not in the state. @default none */
  unconfigured?: ReadonlySet<string>;
  /** True if the last successful `up` had another Kubernetes version. @default false */
  isUpgrade?: boolean;
  /** Returns the Talos version of a node after the upgrade. @default that of the cluster */
  talosOf?: (node: GateNode) => string;
}

/** The configurations of a node that has passed its checks. */
interface Checked {
  running: string;
  next: string;
  trial: UplinkTrial;
  isUpgrade: boolean;
}

export class NodeChanges extends Operation<NodeChangesOptions> {
  /** The gate shares `live`, so it checks a node with the same kubeconfig before and after a change. */
  readonly gate: Gate = new Gate(this.options, this.live);
  private readonly etcdHealth = new WaveRequest<EtcdHealth[]>();
  /** Machines always change one at a time. */
  private readonly machines = new Lock();
  /** For each node whose VM is changing, the function that releases `machines` for the next VM. */
  private readonly nextMachine = new Map<string, () => void>();

  /**
   * Runs before a node gets a changed configuration.
   * @param endpoint to which the provider sends it. @default its `maintenanceAddress`, or else its address
   * @throws Error if the cluster does not tolerate its absence
   */
  async before(name: string, endpoint?: string): Promise<void> {
    const node = nodeOf(this.options.cluster, name);
    const { maintenanceAddress } = node;
    if (maintenanceAddress && (endpoint ?? maintenanceAddress) === maintenanceAddress)
      return this.beforeSecondInstall(node);

    const tools = await this.live.connect();
    const etcd = await this.etcdBefore(node, tools);
    const isDown = !etcd.some(({ healthy }) => healthy);
    if (isDown && (await repairEtcd(node, this.options, tools))) return;
    const checked = await this.checkAndUpgrade(node, etcd, tools);
    if (!checked) return;
    const { running, next, trial, isUpgrade } = checked;
    const hadAlarm = alarmTypes(etcd).length > 0;
    const skipsGate = changesOnlyInstaller(running, next) || (hadAlarm && changedPathsOf(running, next).length === 0);
    const update = skipsGate ? undefined : await this.nodeUpdateOf(node, running, next, tools);
    // Check that the machine at the address is this node, because the provider sends the configuration without that
    // check. Before a reboot, the gate checks it instead.
    if (!update?.reboot) {
      await tools.talosctl.requireOwnMachine(node).catch((error: unknown) => {
        throw refusal(this.options, name, error);
      });
    }
    if (!update) return;
    const needsTrial = this.options.requireReady && changedUplinkKeys(running, next).length > 0;
    await this.gate.enter(node, tools, update, {
      etcd: isUpgrade || isDown ? undefined : etcd,
      trial: needsTrial ? () => trial.run(next, { staysActive: !update.reboot }) : "none",
    });
  }

  /**
   * Runs the part of {@link before} that ends with the upgrade. Does nothing if the node's configuration may first have
   * to install the machine or to repair etcd.
   */
  async upgradeBefore(name: string): Promise<void> {
    const node = nodeOf(this.options.cluster, name);
    const tools = await this.live.connect();
    if (node.maintenanceAddress && (await findMachine(node, tools))?.at.address !== node.address) return;
    const etcd = await this.etcdBefore(node, tools);
    if (etcd.some(({ healthy }) => healthy)) await this.checkAndUpgrade(node, etcd, tools);
  }

  /** Runs after a node's configuration or VM has changed, or has failed to: see {@link Gate.leave}. */
  async after(name: string, outcome: Outcome = "changed"): Promise<void> {
    try {
      await this.gate.leave(name, outcome);
    } finally {
      this.nextMachine.get(name)?.();
      this.nextMachine.delete(name);
    }
  }

  /**
   * Runs before a change of a node's VM that restarts it or interrupts its network.
   * @param options.isDrained whether the pods of the node move elsewhere first
   */
  async beforeMachine(name: string, { isDrained }: { isDrained: boolean }): Promise<void> {
    const node = nodeOf(this.options.cluster, name);
    const done = await this.machines.acquire();
    try {
      const tools = await this.live.connect();
      if ((await this.awaitsConfiguration(node, tools)) || !(await this.hasCluster(tools))) return done();
      await this.options.lock.hold();
      await this.options.rejoin("machines");
      await this.gate.enterWithVm(node, tools, { isDrained });
      this.nextMachine.set(name, done);
    } catch (error) {
      done();
      throw refusal(this.options, name, error);
    }
  }

  /**
   * Runs before a bare-metal machine gets its first configuration.
   * @param endpoint to which the provider sends it. @default its `maintenanceAddress`, or else its address
   * @throws Error if it would lose data or its network, or is another node
   */
  async beforeInstall(name: string, endpoint?: string): Promise<void> {
    const { cluster, machineConfiguration, progress } = this.options;
    const node = nodeOf(cluster, name);
    const configuration = await machineConfiguration(name);
    const tools = await this.live.connect();
    await requireInstallable(node, endpoint ?? node.maintenanceAddress ?? node.address, configuration, tools, progress);
  }

  /** Runs before a node joins with a new Kubernetes version: its kubelet must not be newer than the API server. */
  async beforeJoin(): Promise<void> {
    if (!(await this.hasCluster(await this.live.connect()))) return;
    await this.options.lock.hold();
    await this.options.rejoin("configurations");
    await this.options.upgrade();
  }

  /** Returns the health of etcd. @throws Error if the machine is not the node's */
  private async etcdBefore(node: GateNode, tools: Tools): Promise<EtcdHealth[]> {
    refuseIf(node.name, (await secondMachineProblem(node, tools)) ?? (await unknownMachineProblem(node, tools)));
    return this.etcdHealth.ask(node, () => readEtcdHealth(this.options.cluster.nodes, tools.talosctl));
  }

  /**
   * Brings back absent nodes, checks the node's next configuration, and upgrades the cluster to the versions in it.
   * Returns undefined if there is no etcd cluster.
   */
  private async checkAndUpgrade(node: GateNode, etcd: EtcdHealth[], tools: Tools): Promise<Checked | undefined> {
    const { cluster, lock, rejoin, upgrade, endAlarm, machineConfiguration } = this.options;
    const { name } = node;
    if (alarmTypes(etcd).length > 0)
      await endAlarm().catch((error) => Promise.reject(refusal(this.options, name, error)));
    if (await this.isEmpty(etcd, tools)) {
      // An empty machine in an existing cluster without etcd means that the data is lost. `rejoin` then installs all
      // empty machines together, and tells the user how to restore a snapshot.
      const stage = cluster.isNew ? undefined : (await findMachine(node, tools))?.status.stage;
      if (stage === "maintenance" || stage === "installing") await rejoin("configurations");
      return undefined;
    }

    await lock.hold();
    await rejoin("configurations");

    const next = await machineConfiguration(name);
    const trial = new UplinkTrial(node, this.options, tools);
    const running = await trial.afterEarlierTrial(await this.runningConfiguration(node, tools));
    refuseIf(name, await configurationProblem(node, running, next, cluster, tools.talosctl));
    await this.options.prepare(node, running, next, tools);

    // Upgrade the whole cluster first, because a configuration with another Kubernetes version would only upgrade this
    // node. `options.isUpgrade` covers an interrupted upgrade that has updated all nodes, but not the manifests.
    const isUpgrade = this.options.isUpgrade || !sameVersions(versionsIn(running), versionsIn(next));
    if (isUpgrade) await upgrade();
    return { running, next, trial, isUpgrade };
  }

  /**
   * Returns whether an interrupted run has left a new VM in maintenance mode. Such a node cannot become healthy before
   * it gets its configuration.
   */
  private async awaitsConfiguration(node: GateNode, tools: Tools): Promise<boolean> {
    const { unconfigured, cluster, progress, healthTimeoutSeconds } = this.options;
    if (cluster.isNew || !unconfigured?.has(node.name)) return false;
    let stage: string | undefined;
    const poll = async (): Promise<string[]> => {
      stage = (await findMachine(node, tools))?.status.stage;
      return stage ? [] : [`${node.name} does not answer`];
    };
    await waitUntil(reporting("waiting for a new VM", progress, poll), Math.min(bootSeconds, healthTimeoutSeconds));
    return stage === "maintenance";
  }

  /** Checks a machine that gets another configuration after a failed installation, which the change may fix. */
  private async beforeSecondInstall(node: GateNode): Promise<void> {
    const problem = await movedProblem(node, await this.live.connect());
    refuseIf(node.name, problem && `${problem}, then run \`up\` again`);
    if (this.options.isUpgrade) await this.beforeJoin();
    await this.beforeInstall(node.name);
  }

  private runningConfiguration(node: GateNode, tools: Tools): Promise<string> {
    return tools.talosctl.machineConfiguration(node).catch(async (error: unknown) => {
      if (node.macAddresses && !(await findMachine(node, tools)))
        throw new Error(
          `${await describeMissing(node, tools)}, then run \`up\` again (${messageOf(error)}); ${offlineHint}`,
          { cause: error },
        );
      throw refusal(this.options, node.name, error);
    });
  }

  /** Asks the node whether a configuration needs a reboot. */
  private async nodeUpdateOf(node: GateNode, running: string, next: string, { talosctl }: Tools): Promise<NodeUpdate> {
    const { reboot } = await talosctl.dryRun(node, next).catch((error: unknown) => {
      throw refusal(this.options, node.name, error);
    });
    const talos = this.options.talosOf?.(node) ?? this.options.cluster.talos;
    const owesReboot = !reboot && changesBootSettings(running, next, talos);
    return { reboot: reboot || owesReboot, owesReboot, cordoned: false, changesLeaders: changesLeaders(running, next) };
  }

  /**
   * Returns whether there is no etcd cluster yet. The control plane nodes of a new cluster may still be installing
   * Talos, and not answer.
   */
  private async isEmpty(etcd: EtcdHealth[], tools: Tools): Promise<boolean> {
    if (etcd.some(({ healthy }) => healthy)) return false;
    return this.options.cluster.isNew || isUnbootstrapped(tools);
  }

  /**
   * Waits for booting control plane nodes, and returns whether there is a cluster that a change could disturb. Returns
   * false if none has etcd data. For a new cluster, it also returns false if they don't answer, because the change
   * might fix their network.
   */
  private async hasCluster(tools: Tools): Promise<boolean> {
    const { talosctl } = tools;
    const { isNew = false } = this.options.cluster;
    let [empty, hasAlarm] = [false, false];
    const poll = withCauses(ofNodes(controlPlanesOf(this.options.cluster.nodes), talosctl), async () => {
      const etcd = await readEtcdHealth(this.options.cluster.nodes, talosctl);
      hasAlarm = alarmTypes(etcd).length > 0;
      if (hasAlarm || etcd.some(({ healthy }) => healthy)) return [];
      empty = await isUnbootstrapped(tools);
      return empty ? [] : ["no control plane has a healthy etcd member"];
    });
    const reasons = await waitUntil(
      reporting("waiting for the cluster", this.options.progress, poll),
      isNew ? 0 : this.options.healthTimeoutSeconds,
    );
    if (hasAlarm) await this.options.endAlarm();
    return !empty && !(isNew && reasons.length > 0);
  }
}

function refuseIf(node: string, problem: string | undefined): void {
  if (problem) throw new Error(`${node} was not changed: ${problem}`);
}
