/** The operations of one run on the nodes of a cluster. */

import * as pulumi from "@pulumi/pulumi";
import type { MachineContext } from "../../machines/infrastructure.ts";
import type { ProxmoxApi } from "../../machines/proxmox/api.ts";
import { whileAnswering } from "../../machines/tools/idle-timeout.ts";
import type { Canaries } from "../../model/canaries.ts";
import type { PlannedUpgrade } from "../../model/effects.ts";
import type { Deployed, DeployedNode, NodePlan, UpgradeTimes } from "../../model/facts.ts";
import { onlineNodes, splitOffline } from "../../model/offline.ts";
import type { SnapshotOptions } from "../backup/snapshot.ts";
import { controlPlanesOf, type GateNode } from "../clients/cluster-nodes.ts";
import { type AnyNode, ClusterTools, type OperationOptions, type RunningCluster } from "../clients/cluster-tools.ts";
import { changedManifestsWarning } from "../configuration/changed-manifests.ts";
import { DiskGate } from "../gate/disk-gate.ts";
import type { Gate } from "../gate/gate.ts";
import { NodeChanges } from "../gate/node-changes.ts";
import type { Created } from "../health/absence.ts";
import { pairProblem } from "../health/health.ts";
import { whenKnown } from "../hooks/hooks.ts";
import { clusterInState } from "../observed/deployed-nodes.ts";
import { SetAside } from "../offline/isolate.ts";
import { Readmission } from "../offline/readmission.ts";
import { CatchUp, type PlannedSystems } from "../upgrade/catch-up.ts";
import { talosOf } from "../upgrade/survey.ts";
import { Upgrade, type UpgradeOptions } from "../upgrade/upgrade.ts";
import { AddressMoves } from "./address-moves.ts";
import { BudgetPreview } from "./budget-preview.ts";
import { ConfigurationPreview, type ConfigurationPreviewOptions } from "./configuration-preview.ts";
import { LargerQuota } from "./etcd/raise-quota.ts";
import { NewEndpoint } from "./new-endpoint.ts";
import { NodeMetadata } from "./node-metadata.ts";
import { Rejoin } from "./rejoin.ts";
import { Removal } from "./removal.ts";
import { Renaming } from "./renaming.ts";
import { RepairFirst } from "./repair-first.ts";
import { rolloutWaves } from "./rollout.ts";
import { BootImages } from "./vms/boot-images.ts";
import { stopEmptied } from "./vms/stop-replaced-vm.ts";
import { VolumeCordon } from "./volume-cordon.ts";
import { Arrival } from "./wait-for-install.ts";

export interface NodeOperationsArgs
  extends Pick<MachineContext, "facts" | "config" | "image" | "emptiedNode">,
    Pick<OperationOptions, "log" | "announce" | "progress" | "lock" | "machineConfiguration"> {
  deployed: Deployed;
  /** Nodes that get the Talos system of another release. @default none */
  canaries?: Canaries;
  /** Systems that the nodes must run. @default they are only checked during an upgrade */
  systems?: PlannedSystems;
  proxmox: ProxmoxApi;
  cluster: RunningCluster;
  snapshot: SnapshotOptions;
  values?: ConfigurationPreviewOptions["values"];
  /** Logs what the user should see without a warning. */
  report: (message: string) => void;
  reportUpgrade: (upgrade: PlannedUpgrade) => void;
  /** Runs before an absent node is changed, and can reject that. */
  beforeRepair: () => Promise<void>;
  /** Receives the durations of an upgrade that was not interrupted. */
  measured: (times: UpgradeTimes) => void;
}

export class NodeOperations {
  readonly options: OperationOptions;
  readonly created: Created;
  /** True if the last successful `up` had another Kubernetes version. */
  readonly isUpgrade: boolean;
  /** Nodes that the upgrade reboots, once a preview has reported it. */
  private upgraded: readonly string[] = [];
  readonly gate: Gate;
  readonly diskGate: DiskGate;
  readonly changes: NodeChanges;
  readonly repairFirst: RepairFirst;
  readonly upgrade: Upgrade;
  readonly catchUp: CatchUp;
  readonly moves: AddressMoves;
  readonly arrival: Arrival;
  readonly rejoin: Rejoin;
  readonly metadata: NodeMetadata;
  readonly quota: LargerQuota;
  readonly removal: Removal;
  readonly setAside: SetAside;
  readonly readmission: Readmission;
  readonly bootImages: BootImages;
  readonly configurationPreview: ConfigurationPreview;
  /** Undefined if the endpoint stays. */
  readonly newEndpoint?: NewEndpoint;
  readonly volumeCordon: VolumeCordon;
  private manifestsWarning?: string;
  private readonly budgetPreview: BudgetPreview;
  private readonly args: NodeOperationsArgs;

  constructor(args: NodeOperationsArgs) {
    const { facts, config, deployed, machineConfiguration, log, announce, progress, lock } = args;
    this.args = args;
    const cluster = {
      ...args.cluster,
      hasNewEndpoint: (deployed.endpoint ?? facts.addresses.endpoint) !== facts.addresses.endpoint,
      isNew: !deployed.isBootstrapped,
      storedKubeconfig: async () => deployed.kubeconfig?.(),
      allowsPluginChange: config.allowNetworkPluginChange,
    };
    this.options = { ...config.rollout, cluster, machineConfiguration, log, announce, progress, lock };
    this.created = createdIn(args);
    this.isUpgrade = deployed.release !== undefined && deployed.release.kubernetes !== facts.release.kubernetes;

    const { options, created, isUpgrade, describeUpgrade, describeDrains } = this;
    const { proxmox: api, image, canaries, values, beforeRepair } = args;
    const { endpoint, vip } = facts.addresses;
    const rejoin = (change: "machines" | "configurations") =>
      this.setAside.run().then(() => this.rejoin.runBefore(change));
    const upgrade = () => this.upgrade.run();
    this.setAside = new SetAside(options);
    this.readmission = new Readmission({ ...options, systems: args.systems });
    this.diskGate = new DiskGate({ ...options, rejoin });
    const changeOptions = {
      ...options,
      endAlarm: () => this.quota.run(),
      rejoin,
      talosOf: (node: GateNode) => talosOf(node, args),
    };
    const { isRefreshed = false } = args.systems ?? {};
    this.metadata = new NodeMetadata({ ...options, planned: facts.nodes, isRefreshed, beforeRepair });
    this.changes = new NodeChanges({
      ...{ ...changeOptions, upgrade, isUpgrade, unconfigured: created.configurations },
      prepare: (node, running, next, tools) => {
        this.warnOfManifests(node, running, next);
        return this.metadata.prepare(node, running, next, tools);
      },
    });
    this.repairFirst = new RepairFirst(changeOptions);
    this.gate = this.changes.gate;
    const leaving = [...deployed.nodes.keys()].filter((name) => !facts.nodes.some((node) => node.name === name));
    this.upgrade = new Upgrade({ ...this.upgradeOptions(), leaving });
    this.catchUp = this.createCatchUp();
    this.moves = new AddressMoves({ ...options, deployed, gate: this.gate, changes: this.changes, rejoin });
    this.arrival = new Arrival({ ...options, created, beforeRepair });
    this.bootImages = new BootImages({
      ...options,
      api,
      deployed,
      nodes: onlineNodes(facts.nodes),
      fileIds: image.fileIds,
    });
    const isStarted = (node: string): boolean => deployed.nodes.get(node)?.isOff === true;
    this.volumeCordon = new VolumeCordon(options);
    const { bootImages, volumeCordon } = this;
    this.rejoin = new Rejoin({ ...options, isStarted, created, beforeRepair, bootImages, volumeCordon });
    this.removal = new Removal({ ...options, leaving, joining: [...created.configurations] });
    this.quota = new LargerQuota({ ...options, leaving: leaving.concat(args.emptiedNode ?? []) });
    this.configurationPreview = new ConfigurationPreview({
      ...options,
      isUpgrade,
      describeUpgrade,
      describeDrains,
      pairProblem: this.pairProblem,
      describeEdit: (node, running, next, tools) => {
        this.warnOfManifests(node, running, next);
        return this.metadata.describeEdit(node, running, next, tools);
      },
      canaries,
      values,
      configured: cluster.nodes.filter(({ name }) => !created.configurations.has(name)),
      isReplacing: args.emptiedNode !== undefined || [...created.machines].some((name) => deployed.nodes.has(name)),
    });
    this.budgetPreview = new BudgetPreview(options);
    if (cluster.hasNewEndpoint) this.newEndpoint = new NewEndpoint({ ...options, endpoint, vip, beforeRepair });
  }

  /** Returns whether a preview cannot ask a machine, because `up` creates or starts it. */
  readonly isMissing = (node: string): boolean =>
    pulumi.runtime.isDryRun() &&
    (this.created.machines.has(node) || this.args.deployed.nodes.get(node)?.isOff === true);

  /** Reports the upgrade in a preview, once. */
  readonly describeUpgrade = once(async () => {
    const upgrade = await this.upgrade.preview();
    this.upgraded = upgrade?.reboots ?? [];
    if (upgrade) this.args.reportUpgrade(upgrade);
  });

  /** Reports in a preview the disruption budgets and the alarm of etcd that would block the drains of these nodes. */
  readonly describeDrains = async (nodes: string[]): Promise<void> => {
    await Promise.all([this.budgetPreview.warn(nodes), nodes.length > 0 && this.quota.preview()]);
  };

  /** Only asks etcd if the state has two control planes. Previews often run without access to them. */
  readonly pairProblem = async (node: string): Promise<string | undefined> => {
    const { cluster } = this.options;
    if (controlPlanesOf(clusterInState(this.args.deployed).nodes).length !== 2) return undefined;
    const ask = () => new ClusterTools(cluster).use(({ talosctl }) => pairProblem(cluster.nodes, node, talosctl));
    return whileAnswering(() => ask().catch(() => undefined));
  };

  /**
   * Removes a node from the cluster and stops it, before its VM loses its system disk.
   * @returns false for a node that is not emptied
   */
  async empty(node: string, vmId: number): Promise<boolean> {
    const { nodes } = this.options.cluster;
    const leaving = nodes.find((each) => each.name === node);
    if (!leaving || node !== this.args.emptiedNode) return false;
    const api = this.args.proxmox.of(this.args.deployed.nodes.get(node)?.host);
    const removal = this.removalFrom(nodes.filter((each) => each !== leaving));
    const keepsDataDisks = this.args.facts.nodes.find(({ name }) => name === node);
    const plannedConfiguration = () => this.options.machineConfiguration(node);
    await removal.leave({ ...leaving, keepsRunning: false, isReplaced: true, keepsDataDisks, plannedConfiguration });
    await stopEmptied(leaving, vmId, api, this.options);
    return true;
  }

  /** Returns undefined unless a new node has the address of a bare-metal node that has left the stack file. */
  renaming(name: string): Renaming | undefined {
    const { nodes, isNew } = this.options.cluster;
    const node = nodes.find((each) => each.name === name);
    const leaving = [...this.args.deployed.nodes].filter(
      ([old]) => !this.args.facts.nodes.some((each) => each.name === old),
    );
    const [former] = leaving.find(([, { address, vmId }]) => vmId === undefined && address === node?.address) ?? [];
    if (!node || former === undefined || isNew) return undefined;
    return new Renaming({ ...this.options, node, former, gate: this.gate, removal: this.removal });
  }

  /** All control planes have the same warning. */
  private warnOfManifests(node: GateNode, running: string, next: string): void {
    const warning = changedManifestsWarning(node, running, next);
    if (warning && warning !== this.manifestsWarning) this.options.log(warning);
    this.manifestsWarning = warning ?? this.manifestsWarning;
  }

  private createCatchUp(): CatchUp {
    const { systems, report } = this.args;
    const upgrade = (nodes: GateNode[], skipsKubernetes: boolean) =>
      new Upgrade({
        ...this.upgradeOptions(),
        isNew: (name) => !nodes.some((node) => node.name === name),
        skipsKubernetes,
        removeNodes: async () => {},
        measured: () => {},
      }).run();
    const isCovered = (node: string): boolean =>
      this.upgraded.includes(node) || (pulumi.runtime.isDryRun() && this.created.machines.has(node));
    return new CatchUp({ ...this.options, systems, stack: pulumi.getStack(), upgrade, report, isCovered });
  }

  private upgradeOptions(): UpgradeOptions {
    const { facts, config, deployed, snapshot, report, measured } = this.args;
    return {
      ...this.options,
      release: { ...facts.release, name: facts.releaseName },
      before: deployed.release,
      canaries: this.args.canaries,
      hadCanaries: deployed.canaries !== undefined,
      snapshot,
      removeNodes: () => this.removeNodes(),
      isNew: (node) => this.created.configurations.has(node) || this.isMissing(node),
      gate: this.gate,
      describeDrains: this.describeDrains,
      waves: rolloutWaves(onlineNodes(facts.nodes), config.rollout.workersAtOnce).map((wave) =>
        wave.map((node) => node.name),
      ),
      times: deployed.upgradeTimes,
      // A continued upgrade takes less time.
      measured: deployed.upgradingTo ? () => {} : measured,
      log: report,
      warn: this.options.log,
      systems: this.args.systems,
      publicOf: this.args.values?.publicOf,
    };
  }

  private removalFrom(nodes: GateNode[]): Removal {
    return new Removal({ ...this.options, cluster: { ...this.options.cluster, nodes } });
  }

  private async removeNodes(): Promise<void> {
    for (const [name, { address, vmId }] of this.args.deployed.nodes) {
      if (address) await this.removal.leave({ name, address, keepsRunning: vmId === undefined });
    }
  }
}

/** Returns nodes whose machine or configuration is not in the state yet, and those with an emptied or another machine. */
export function createdIn({ facts, deployed }: Pick<NodeOperationsArgs, "facts" | "deployed">): Created {
  const nodesWith = (isCreated: (node: NodePlan, state: DeployedNode | undefined) => unknown) =>
    new Set(
      onlineNodes(facts.nodes)
        .filter((node) => isCreated(node, deployed.nodes.get(node.name)))
        .map(({ name }) => name),
    );
  return {
    machines: nodesWith(({ vm, macAddress }, state) =>
      vm ? !state?.disks || state.isEmptied : state?.netbootMac && macAddress && state.netbootMac !== macAddress,
    ),
    configurations: nodesWith((_, state) => state?.address === undefined),
  };
}

export function runningCluster(facts: MachineContext["facts"], talosconfig: pulumi.Output<string>): RunningCluster {
  const lists = splitOffline(gateNodesOf(facts));
  return { name: facts.name, talos: facts.release.talos, ...lists, talosconfig: () => whenKnown(talosconfig) };
}

export function gateNodesOf(facts: MachineContext["facts"]): AnyNode[] {
  return facts.nodes.map(
    ({ name, role, addresses: [address = "", second], metal, settings, macAddress, isKept, isOffline }) => {
      const node = {
        name,
        role,
        address,
        ...(isOffline && { isOffline }),
        ...(settings.sysctls && { sysctlNames: Object.keys(settings.sysctls) }),
      };
      if (!metal) return node;
      const { maintenanceAddress, installDisk } = metal;
      const macAddresses = [...new Set([macAddress ?? [], metal.bond?.links ?? []].flat())].filter((link) =>
        link.includes(":"),
      );
      const { userVolumes } = settings;
      const machine = {
        ...node,
        ...(userVolumes && { userVolumes }),
        macAddresses,
        installDisk,
        isKept,
        bondLinks: metal.bond?.links,
      };
      if (maintenanceAddress === second) return { ...machine, leasedAddress: second };
      return { ...machine, ...(maintenanceAddress === address ? {} : { maintenanceAddress }) };
    },
  );
}

/** Returns a function that only calls `make` the first time. */
export function once<T>(make: () => Promise<T>): () => Promise<T> {
  let made: Promise<T> | undefined;
  return () => {
    made ??= make();
    return made;
  };
}
