/** Creates the operations of one run on the nodes of a cluster, and passes each operation its dependencies. */

import * as pulumi from "@pulumi/pulumi";
import type { Canaries } from "../../model/canaries.ts";
import type { PlannedUpgrade } from "../../model/effects.ts";
import type { UpgradeTimes } from "../../model/facts.ts";
import type { MaybeObserved } from "../../model/observed.ts";
import { onlineNodes } from "../../model/offline.ts";
import type { ProxmoxApi } from "../../proxmox/api.ts";
import { VmControl } from "../../proxmox/vms/vm-control.ts";
import type { MachineContext } from "../../talos/infrastructure.ts";
import type { RunningCluster } from "../clients/cluster-description.ts";
import type { GateNode } from "../clients/cluster-nodes.ts";
import { LiveCluster } from "../clients/live-cluster.ts";
import type { OperationOptions } from "../clients/operation.ts";
import { changedManifestsWarning } from "../configuration/changed-manifests.ts";
import { DiskGate } from "../gate/disk-gate.ts";
import type { Gate } from "../gate/gate.ts";
import { type ChangeGuards, gateOnly, NodeChanges } from "../gate/node-changes.ts";
import type { DeployedStack } from "../guards/deployed-stack.ts";
import type { Created } from "../health/absence.ts";
import { SetAside } from "../offline/isolate.ts";
import { Readmission } from "../offline/readmission.ts";
import type { SnapshotOptions } from "../snapshots/snapshot.ts";
import { CatchUp, type PlannedSystems } from "../upgrade/catch-up.ts";
import { talosOf } from "../upgrade/survey.ts";
import { Upgrade, type UpgradeOptions } from "../upgrade/upgrade.ts";
import { AddressMoves } from "./address-moves.ts";
import { ConfigurationPreview, type ConfigurationPreviewOptions } from "./configuration-preview.ts";
import { LargerQuota } from "./etcd/raise-quota.ts";
import { NewEndpoint } from "./new-endpoint.ts";
import { NodeMetadata } from "./node-metadata.ts";
import { NodePreviews } from "./node-previews.ts";
import { Rejoin } from "./rejoin.ts";
import { Removal } from "./removal.ts";
import { Renaming } from "./renaming.ts";
import { RepairFirst } from "./repair-first.ts";
import { rolloutWaves } from "./rollout.ts";
import type { EndOperations } from "./rollout-end.ts";
import { createdIn } from "./running-cluster.ts";
import { BootImages } from "./vms/boot-images.ts";
import { FirstBoots, probeOwnMachine } from "./vms/first-boot.ts";
import { stopEmptied } from "./vms/stop-replaced-vm.ts";
import type { VmOperations } from "./vms/update-hooks.ts";
import { VolumeCordon } from "./volume-cordon.ts";
import { Arrival } from "./wait-for-install.ts";

interface NodeOperationsArgs
  extends Pick<MachineContext, "facts" | "config" | "image" | "emptiedNode">,
    Pick<OperationOptions, "log" | "announce" | "progress" | "lock" | "machineConfiguration"> {
  deployed: MaybeObserved;
  deployedStack: Pick<DeployedStack, "newVms">;
  /** Nodes that run the Talos version of another Orrery release before the rest of the cluster. @default none */
  canaries?: Canaries;
  /** The Talos images and Kubernetes versions that the nodes must run. */
  systems: PlannedSystems;
  proxmox: ProxmoxApi;
  cluster: RunningCluster;
  snapshot: SnapshotOptions;
  /** Folder for the local notes about erased disks. @default no notes are kept */
  erasureFolder?: string;
  values: ConfigurationPreviewOptions["values"];
  /** Logs what the user should see without a warning. */
  report: (message: string) => void;
  reportUpgrade: (upgrade: PlannedUpgrade) => void;
  /** Nodes that `--target` or `--exclude` leaves out. @default none */
  spared?: ReadonlySet<string>;
  /** Runs before a node is repaired. Throws in a destroy or a refresh, or if `--target` leaves the node out. */
  beforeRepair: (nodes: readonly string[]) => Promise<void>;
  /** Runs before anything starts the upgrade, and can reject that. */
  beforeUpgrade: () => Promise<void>;
  /** Receives the durations of an upgrade that was not interrupted. */
  measured: (times: UpgradeTimes) => void;
}

/** The operations that the hooks of machine configurations call. */
interface ConfigurationOperations {
  /** True if the last successful `up` had another Kubernetes version. */
  isUpgrade: boolean;
  repairFirst: RepairFirst;
  firstBoots: FirstBoots;
  /** Undefined if the endpoint stays. */
  newEndpoint?: NewEndpoint;
  moves: AddressMoves;
  changes: NodeChanges;
  removal: Removal;
  /** Returns undefined unless a new node has the address of a bare-metal node that has left the stack file. */
  renaming: (node: string) => Renaming | undefined;
  preview: ConfigurationPreview;
}

/** The operations of a run, grouped by their caller. */
export interface NodeOperations {
  options: OperationOptions;
  created: Created;
  configurations: ConfigurationOperations;
  vms: VmOperations;
  end: EndOperations;
  previews: NodePreviews;
  /** Returns whether all nodes answer and run the planned versions. */
  isUpgraded: () => Promise<boolean>;
}

export function createOperations(args: NodeOperationsArgs): NodeOperations {
  const { facts, deployed, reportUpgrade } = args;
  const options = optionsOf(args);
  const created = createdIn(args);
  const isUpgrade = deployed.release !== undefined && deployed.release.kubernetes !== facts.release.kubernetes;
  const leaving = [...deployed.nodes.keys()].filter((name) => !facts.nodes.some((node) => node.name === name));

  const firstBoots = createFirstBoots(args, options);
  const repairs = createRepairs(args, options, created, firstBoots);
  const removal = new Removal({ ...options, leaving, joining: [...created.configurations] });
  const quota = new LargerQuota({
    ...options,
    leaving: leaving.concat(args.emptiedNode ?? []),
    beforeRepair: args.spared?.size ? args.beforeRepair : undefined,
  });
  const warnOfManifests = manifestsWarner(options);
  const guards: ChangeGuards = {
    rejoin: (change) => repairs.setAside.run().then(() => repairs.rejoin.runBefore(change)),
    endAlarm: () => quota.run(),
    upgrade: () => args.beforeUpgrade().then(() => upgrade.run()),
    prepare: (node, running, next, tools) => {
      warnOfManifests(node, running, next);
      return repairs.metadata.prepare(node, running, next, tools);
    },
  };
  const { rejoin } = guards;
  const changeOptions = { ...options, ...guards, talosOf: (node: GateNode) => talosOf(node, args) };
  const changes = new NodeChanges({ ...changeOptions, isUpgrade, unconfigured: created.configurations });
  const { gate } = changes;

  const previews = new NodePreviews({
    ...{ options, created, deployed, reportUpgrade },
    planUpgrade: () => upgrade.preview(),
    describeAlarm: () => quota.preview(),
  });
  const { describeUpgrade, describeDrains, pairProblem } = previews;
  const upgradeOptions = upgradeOptionsOf(args, { options, created, gate, previews });
  const upgrade: Upgrade = new Upgrade({ ...upgradeOptions, leaving, removeNodes: () => removeAll(deployed, removal) });
  const catchUp = createCatchUp(args, upgradeOptions, { options, previews });
  const preview = new ConfigurationPreview({
    ...{ ...options, isUpgrade, describeUpgrade, describeDrains, pairProblem },
    describeEdit: (node, running, next, tools) => {
      warnOfManifests(node, running, next);
      return repairs.metadata.describeEdit(node, running, next, tools);
    },
    canaries: args.canaries,
    values: args.values,
    configured: options.cluster.nodes.filter(({ name }) => !created.configurations.has(name)),
    isReplacing: args.emptiedNode !== undefined || [...created.machines].some((name) => deployed.nodes.has(name)),
  });

  return {
    options,
    created,
    previews,
    configurations: {
      ...{ isUpgrade, firstBoots, changes, removal, preview, newEndpoint: repairs.newEndpoint },
      // `RepairFirst` needs no upgrade step, because it skips the nodes whose versions change.
      repairFirst: new RepairFirst({ ...changeOptions, upgrade: gateOnly.upgrade, spared: args.spared }),
      moves: new AddressMoves({ ...options, deployed, gate, changes, rejoin, spared: args.spared }),
      renaming: (node) => renamingOf(node, args, { ...options, gate, removal }),
    },
    vms: {
      changes,
      diskGate: new DiskGate({ ...options, rejoin }),
      empty: (node, vmId) => emptyNode(node, vmId, args, options),
      progress: options.progress,
    },
    end: { ...repairs, options, created, gate, catchUp, describeDrains },
    isUpgraded: () => upgrade.isComplete(),
  };
}

function optionsOf(args: NodeOperationsArgs): OperationOptions {
  const { facts, config, deployed, machineConfiguration, log, announce, progress, lock } = args;
  const cluster = {
    ...args.cluster,
    hasNewEndpoint: (deployed.endpoint ?? facts.addresses.endpoint) !== facts.addresses.endpoint,
    isNew: !deployed.isBootstrapped,
    storedKubeconfig: async () => deployed.kubeconfig?.(),
    allowsPluginChange: config.allowNetworkPluginChange,
  };
  return { ...config.rollout, cluster, machineConfiguration, log, announce, progress, lock };
}

function createFirstBoots(
  { facts, deployed, deployedStack, proxmox }: NodeOperationsArgs,
  { cluster, healthTimeoutSeconds, log, progress }: OperationOptions,
): FirstBoots {
  return new FirstBoots({
    ...{ healthTimeoutSeconds, log, progress },
    createProbe: async () => {
      const { talosctl } = await new LiveCluster(cluster).connect();
      return (node) => probeOwnMachine(node, talosctl);
    },
    newVms: deployedStack.newVms,
    vms: new VmControl(proxmox),
    vmOf: (name) => {
      const { vm } = facts.nodes.find((node) => node.name === name) ?? {};
      // Proxmox VE's HA manager may have moved the VM to another host.
      return vm && { vmId: vm.vmId, host: deployed.nodes.get(name)?.host ?? vm.host };
    },
  });
}

/** Creates the operations for new and absent nodes, which need no drain or check of the other nodes. */
function createRepairs(
  { facts, deployed, image, systems, proxmox: api, beforeRepair, erasureFolder }: NodeOperationsArgs,
  options: OperationOptions,
  created: Created,
  firstBoots: FirstBoots,
): Omit<EndOperations, "options" | "created" | "gate" | "catchUp" | "describeDrains"> {
  const { endpoint, vip } = facts.addresses;
  const { isRefreshed = false } = systems ?? {};
  const nodes = onlineNodes(facts.nodes);
  const bootImages = new BootImages({ ...options, api, deployed, nodes, fileIds: image.fileIds });
  const volumeCordon = new VolumeCordon(options);
  const isStarted = (node: string): boolean => deployed.nodes.get(node)?.isOff === true;
  return {
    bootImages,
    volumeCordon,
    arrival: new Arrival({ ...options, created, beforeRepair, firstBoots }),
    rejoin: new Rejoin({
      ...options,
      isStarted,
      created,
      beforeRepair,
      bootImages,
      volumeCordon,
      firstBoots,
      erasureFolder,
    }),
    setAside: new SetAside(options),
    readmission: new Readmission({ ...options, systems }),
    metadata: new NodeMetadata({ ...options, planned: facts.nodes, isRefreshed, beforeRepair }),
    ...(options.cluster.hasNewEndpoint && {
      newEndpoint: new NewEndpoint({ ...options, endpoint, vip, beforeRepair }),
    }),
  };
}

/** Returns a function that warns about changed bootstrap manifests. All control plane nodes have the same warning. */
function manifestsWarner({ log }: OperationOptions): (node: GateNode, running: string, next: string) => void {
  let last: string | undefined;
  return (node, running, next) => {
    const warning = changedManifestsWarning(node, running, next);
    if (warning && warning !== last) log(warning);
    last = warning ?? last;
  };
}

type CommonUpgradeOptions = Omit<UpgradeOptions, "removeNodes">;

function upgradeOptionsOf(
  { facts, config, deployed, canaries, systems, values, snapshot, report, measured }: NodeOperationsArgs,
  { options, created, gate, previews }: Pick<NodeOperations, "options" | "created" | "previews"> & { gate: Gate },
): CommonUpgradeOptions {
  const waves = rolloutWaves(onlineNodes(facts.nodes), config.rollout.workersAtOnce);
  return {
    ...{ ...options, canaries, systems, snapshot, gate },
    release: { ...facts.release, name: facts.releaseName },
    before: deployed.release,
    hadCanaries: deployed.canaries !== undefined,
    isNew: (node) => created.configurations.has(node) || previews.isMissing(node),
    describeDrains: previews.describeDrains,
    waves: waves.map((wave) => wave.map((node) => node.name)),
    times: deployed.upgradeTimes,
    // Don't store the durations of a continued upgrade, which takes less time than a whole one.
    measured: deployed.upgradingTo ? () => {} : measured,
    log: report,
    warn: options.log,
    publicOf: values?.publicOf,
  };
}

function createCatchUp(
  { systems, report, deployed }: NodeOperationsArgs,
  common: CommonUpgradeOptions,
  { options, previews: { isCovered } }: Pick<NodeOperations, "options" | "previews">,
): CatchUp {
  const upgrade = (nodes: GateNode[], scope: Pick<UpgradeOptions, "skipsKubernetes" | "reused">) =>
    new Upgrade({
      ...common,
      isNew: (name) => !nodes.some((node) => node.name === name),
      ...scope,
      removeNodes: async () => {},
      measured: () => {},
    }).run();
  const isUnfinished = ({ name, address }: GateNode): boolean => {
    const stored = deployed.nodes.get(name);
    // The role is only stored in the outputs of a successful `up`, so a configured node without one is unfinished.
    if (stored?.address !== undefined) return stored.role === undefined;
    const isRenamed = [...deployed.nodes.values()].some((other) => other.address === address);
    return !isRenamed && !pulumi.runtime.isDryRun();
  };
  return new CatchUp({ ...options, systems, stack: pulumi.getStack(), upgrade, report, isCovered, isUnfinished });
}

/** Removes the deployed nodes that are no longer planned. */
async function removeAll({ nodes }: MaybeObserved, removal: Removal): Promise<void> {
  for (const [name, { address, foundAt, vmId }] of nodes) {
    if (address) await removal.leave({ name, address: foundAt ?? address, keepsRunning: vmId === undefined });
  }
}

async function emptyNode(
  node: string,
  vmId: number,
  { emptiedNode, proxmox, deployed, facts }: NodeOperationsArgs,
  options: OperationOptions,
): Promise<boolean> {
  const { cluster } = options;
  const leaving = cluster.nodes.find((each) => each.name === node);
  if (!leaving || node !== emptiedNode) return false;
  const api = proxmox.of(deployed.nodes.get(node)?.host);
  const nodes = cluster.nodes.filter((each) => each !== leaving);
  const removal = new Removal({ ...options, cluster: { ...cluster, nodes } });
  const keepsDataDisks = facts.nodes.find(({ name }) => name === node);
  const plannedConfiguration = () => options.machineConfiguration(node);
  await removal.leave({ ...leaving, keepsRunning: false, isReplaced: true, keepsDataDisks, plannedConfiguration });
  await stopEmptied(leaving, vmId, api, options);
  return true;
}

function renamingOf(
  name: string,
  { deployed, facts }: NodeOperationsArgs,
  options: OperationOptions & { gate: Gate; removal: Removal },
): Renaming | undefined {
  const { nodes, isNew } = options.cluster;
  const node = nodes.find((each) => each.name === name);
  const leaving = [...deployed.nodes].filter(([old]) => !facts.nodes.some((each) => each.name === old));
  const [former] = leaving.find(([, { address, vmId }]) => vmId === undefined && address === node?.address) ?? [];
  if (!node || former === undefined || isNew) return undefined;
  return new Renaming({ ...options, node, former });
}
