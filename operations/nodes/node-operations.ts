/** The operations of one run on the nodes of a cluster. Each one is imported on demand, because most runs need none. */

import * as pulumi from "@pulumi/pulumi";
import type { Canaries } from "../../facts/canaries.ts";
import type { Deployed, DeployedNode, NodePlan, UpgradeTimes } from "../../facts/facts.ts";
import type { MachineContext } from "../../machines/infrastructure.ts";
import type { ProxmoxApi } from "../../machines/proxmox/api.ts";
import type { OperationOptions, RunningCluster } from "../clients/cluster-tools.ts";
import type { ConfigurationPreviewOptions } from "../configuration/configuration-preview.ts";
import type { Created } from "../health/absence.ts";
import type { Gate } from "../health/gate.ts";
import type { GateNode } from "../health/health.ts";
import { whenKnown } from "../hooks/hooks.ts";
import type { SnapshotOptions } from "../upgrade/snapshot.ts";
import { AddressMoves } from "./address-moves.ts";
import type { Renaming } from "./renaming.ts";
import { rolloutWaves } from "./rollout.ts";

export interface NodeOperationsArgs
  extends Pick<MachineContext, "facts" | "config" | "image" | "emptiedNode">,
    Pick<OperationOptions, "log" | "progress" | "lock" | "machineConfiguration"> {
  deployed: Deployed;
  /** Nodes that get the Talos system of another release. @default none */
  canaries?: Canaries;
  proxmox: ProxmoxApi;
  cluster: RunningCluster;
  snapshot: SnapshotOptions;
  values?: ConfigurationPreviewOptions["values"];
  /** Logs what the user should see without a warning. */
  report: (message: string) => void;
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
  private readonly args: NodeOperationsArgs;

  constructor(args: NodeOperationsArgs) {
    const { facts, config, deployed, machineConfiguration, log, progress, lock } = args;
    this.args = args;
    const cluster = {
      ...args.cluster,
      hasNewEndpoint: (deployed.endpoint ?? facts.addresses.endpoint) !== facts.addresses.endpoint,
      isNew: !deployed.isBootstrapped,
      allowsPluginChange: config.allowNetworkPluginChange,
    };
    this.options = { ...config.rollout, cluster, machineConfiguration, log, progress, lock };
    this.created = createdIn(args);
    this.isUpgrade = deployed.release !== undefined && deployed.release.kubernetes !== facts.release.kubernetes;
  }

  /** Returns whether a preview cannot ask a machine, because `up` creates or starts it. */
  readonly isMissing = (node: string): boolean =>
    pulumi.runtime.isDryRun() &&
    (this.created.machines.has(node) || this.args.deployed.nodes.get(node)?.isOff === true);

  readonly rejoin = lazily(async () => {
    const { Rejoin } = await import("./rejoin.ts");
    const { beforeRepair } = this.args;
    return new Rejoin({ ...this.options, created: this.created, beforeRepair, bootImages: await this.bootImages() });
  });

  readonly bootImages = lazily(async () => {
    const { BootImages } = await import("./boot-images.ts");
    const { proxmox, facts, image } = this.args;
    return new BootImages({ ...this.options, api: proxmox, nodes: facts.nodes, fileIds: image.fileIds });
  });

  readonly arrival = lazily(async () => {
    const { Arrival } = await import("./arrival.ts");
    return new Arrival({ ...this.options, created: this.created, beforeRepair: this.args.beforeRepair });
  });

  readonly gate: () => Promise<Gate> = lazily(async () => {
    const { Gate } = await import("../health/gate.ts");
    const upgrade = async () => (await this.upgrade()).run();
    return new Gate({ ...this.options, rejoin: this.rejoinBefore, upgrade, isUpgrade: this.isUpgrade });
  });

  readonly moves = lazily(
    async () =>
      new AddressMoves({ ...this.options, deployed: this.args.deployed, gate: this.gate, rejoin: this.rejoinBefore }),
  );

  /** Undefined if the endpoint stays. */
  readonly newEndpoint = lazily(async () => {
    if (!this.options.cluster.hasNewEndpoint) return undefined;
    const { NewEndpoint } = await import("./new-endpoint.ts");
    const { endpoint, vip } = this.args.facts.addresses;
    return new NewEndpoint({ ...this.options, endpoint, vip, beforeRepair: this.args.beforeRepair });
  });

  readonly diskGate = lazily(async () => {
    const { DiskGate } = await import("../health/disk-gate.ts");
    return new DiskGate({ ...this.options, rejoin: this.rejoinBefore });
  });

  readonly upgrade = lazily(async () => {
    const { Upgrade } = await import("../upgrade/upgrade.ts");
    const { facts, config, deployed, snapshot, report, measured } = this.args;
    return new Upgrade({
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
      waves: rolloutWaves(facts.nodes, config.rollout.workersAtOnce).map((wave) => wave.map((node) => node.name)),
      times: deployed.upgradeTimes,
      // A continued upgrade takes less time.
      measured: deployed.upgradingTo ? () => {} : measured,
      log: report,
    });
  });

  /** Reports the upgrade in a preview, once. */
  readonly describeUpgrade = lazily(async () => {
    const text = await (await this.upgrade()).preview();
    if (text) this.args.report(text);
  });

  readonly configurationPreview = lazily(async () => {
    const { ConfigurationPreview } = await import("../configuration/configuration-preview.ts");
    return new ConfigurationPreview({
      ...this.options,
      describeUpgrade: this.describeUpgrade,
      canaries: this.args.canaries,
      values: this.args.values,
      describeDrains: this.describeDrains,
    });
  });

  /** Reports in a preview the disruption budgets that would block the drains of these nodes. */
  readonly describeDrains = async (nodes: string[]): Promise<void> => {
    await (await this.budgetPreview()).warn(nodes);
  };

  private readonly budgetPreview = lazily(async () => {
    const { BudgetPreview } = await import("./budget-preview.ts");
    return new BudgetPreview(this.options);
  });

  readonly removal = lazily(() => this.removalFrom(this.options.cluster.nodes));

  /**
   * Removes a node from the cluster and stops it, before its VM loses its system disk.
   * @returns false for a node that is not emptied
   */
  async empty(node: string, vmId: number): Promise<boolean> {
    const { nodes } = this.options.cluster;
    const leaving = nodes.find((each) => each.name === node);
    if (!leaving || node !== this.args.emptiedNode) return false;
    await (await import("../guards/system-disk.ts")).refuseLostVolumes(node, this.args.facts.nodes, this.options);
    const { refuseLocked, stopEmptied } = await import("./stop-emptied.ts");
    await refuseLocked(node, vmId, this.args.proxmox);
    const removal = await this.removalFrom(nodes.filter((each) => each !== leaving));
    await removal.leave({ ...leaving, keepsRunning: false, isReplaced: true });
    await stopEmptied(leaving, vmId, this.args.proxmox, this.options);
    return true;
  }

  /** Returns undefined unless a new node has the address of a bare-metal node that has left the stack file. */
  async renaming(name: string): Promise<Renaming | undefined> {
    const { nodes, isNew } = this.options.cluster;
    const node = nodes.find((each) => each.name === name);
    const leaving = [...this.args.deployed.nodes].filter(([old]) => !nodes.some((each) => each.name === old));
    const [former] = leaving.find(([, { address, vmId }]) => vmId === undefined && address === node?.address) ?? [];
    if (!node || former === undefined || isNew) return undefined;
    const { Renaming } = await import("./renaming.ts");
    return new Renaming({ ...this.options, node, former, gate: await this.gate(), removal: await this.removal() });
  }

  private readonly rejoinBefore = async (change: "machines" | "configurations"): Promise<void> =>
    (await this.rejoin()).runBefore(change);

  private async removalFrom(nodes: GateNode[]) {
    const { Removal } = await import("./removal.ts");
    return new Removal({ ...this.options, cluster: { ...this.options.cluster, nodes } });
  }

  private async removeNodes(): Promise<void> {
    for (const [name, { address, vmId }] of this.args.deployed.nodes) {
      if (address) await (await this.removal()).leave({ name, address, keepsRunning: vmId === undefined });
    }
  }
}

/** Returns nodes whose machine or configuration is not in the state yet, and those with an emptied or another machine. */
function createdIn({ facts, deployed }: NodeOperationsArgs): Created {
  const nodesWith = (isCreated: (node: NodePlan, state: DeployedNode | undefined) => unknown) =>
    new Set(facts.nodes.filter((node) => isCreated(node, deployed.nodes.get(node.name))).map(({ name }) => name));
  return {
    machines: nodesWith(({ vm, macAddress }, state) =>
      vm ? !state?.disks || state.isEmptied : state?.netbootMac && macAddress && state.netbootMac !== macAddress,
    ),
    configurations: nodesWith((_, state) => state?.address === undefined),
  };
}

export function runningCluster(facts: MachineContext["facts"], talosconfig: pulumi.Output<string>): RunningCluster {
  const nodes = gateNodesOf(facts);
  return { name: facts.name, talos: facts.release.talos, nodes, talosconfig: () => whenKnown(talosconfig) };
}

export function gateNodesOf(facts: MachineContext["facts"]): GateNode[] {
  return facts.nodes.map(({ name, role, addresses: [address = "", second], metal, settings, macAddress, isKept }) => {
    const node = { name, role, address, ...(settings.sysctls && { sysctlNames: Object.keys(settings.sysctls) }) };
    if (!metal) return node;
    const { maintenanceAddress } = metal;
    const macAddresses = [macAddress ?? [], metal.bond?.links ?? []].flat().filter((link) => link.includes(":"));
    const installDisk = typeof metal.installDisk === "string" ? metal.installDisk : undefined;
    const machine = { ...node, macAddresses, installDisk, isKept, bondLinks: metal.bond?.links };
    if (maintenanceAddress === second) return { ...machine, leasedAddress: second };
    return { ...machine, ...(maintenanceAddress === address ? {} : { maintenanceAddress }) };
  });
}

export function lazily<T>(make: () => Promise<T>): () => Promise<T> {
  let made: Promise<T> | undefined;
  return () => {
    made ??= make();
    return made;
  };
}
