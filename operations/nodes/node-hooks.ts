import { AsyncResource } from "node:async_hooks";
import { setTimeout as sleep } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import { minorNumber } from "../../config/compatibility.ts";
import type { DeployedNode, NodePlan, UpgradeTimes, Versions } from "../../facts/facts.ts";
import { messageOf, uncheckedNodes } from "../../facts/message.ts";
import type { MachineContext } from "../../machines/infrastructure.ts";
import { ProxmoxApi } from "../../machines/proxmox/api.ts";
import type { StoreAccess } from "../backup/store.ts";
import type { RunningCluster } from "../clients/cluster-tools.ts";
import type { ConfigurationPreviewOptions } from "../configuration/configuration-preview.ts";
import type { DeployedStack } from "../guards/deployed-stack.ts";
import { replacedMachine } from "../guards/replacement-hooks.ts";
import type { Absence, Created } from "../health/absence.ts";
import type { Gate } from "../health/gate.ts";
import type { GateNode } from "../health/health.ts";
import { vipHolder } from "../health/vip.ts";
import { endsWithEngine } from "../hooks/ends-with-engine.ts";
import { hookLog, previewHook, refusalHook, resourceHook, whenKnown } from "../hooks/hooks.ts";
import { revertedUpgrade } from "../upgrade/upgrade-order.ts";
import { rolloutWaves } from "./rollout.ts";
import { vmHooks } from "./vm-hooks.ts";

/** Time for a preview to wait for values, in milliseconds. Known values are available immediately, others never. */
const knownWithinMs = 2_000;
/** Time for a cluster to report its nodes in a preview: three requests, each of which can take a second far away. */
const reportedWithinMs = 5_000;

interface NodeHooksArgs
  extends Pick<MachineContext, "facts" | "config" | "shared" | "image" | "deployed" | "emptiedNode"> {
  talosconfig: pulumi.Output<string>;
  snapshots: { folder: string; password: pulumi.Output<string> };
  /** Bucket that also receives the snapshots. @default none */
  backupStore?: pulumi.Output<StoreAccess>;
  configurations: Map<string, pulumi.Output<string>>;
  /** State of the stack. Nodes of a destroyed cluster are not removed from it first. */
  deployedStack: DeployedStack;
  /** Runs once before the first node gets another configuration, and can reject all changes. */
  beforeChanges: () => Promise<void>;
  resourceOf: (node: string) => pulumi.Resource | undefined;
  machineOf: (node: string) => pulumi.Resource | undefined;
  /** Returns whether the engine deletes a node's configuration because it is about to replace its VM. */
  isMachineReplaced: (node: string) => boolean;
}

/** Operations on the running nodes of a cluster. Each one is imported on demand, because most runs need none. */
export interface NodeHooks {
  /** Hooks for VMs: disks and networks only change while the cluster tolerates it. */
  machine: pulumi.ResourceHookBinding;
  /** Hooks for machine configurations: they change through the gate, and nodes leave the cluster before a deletion. */
  configuration: pulumi.ResourceHookBinding;
  /**
   * Restores nodes that are outside the cluster although the engine sees no change. A preview only reports them.
   * @returns names of the nodes that are still absent: all of them in a preview
   * @throws Error if one of them does not become healthy in time
   */
  rejoin: () => Promise<string[]>;
  /** Returns nodes to the release, if the stack file has reverted an interrupted upgrade. @default nothing to revert */
  revert?: pulumi.ResourceHook;
  /** Returns the control plane that holds the VIP; undefined in a preview, or if it is unknown. */
  vipHolder: () => Promise<string | undefined>;
  /** Returns the versions of a reverted upgrade until no node runs them. */
  revertedUpgrade: () => Versions | undefined;
  /** Returns whether the nodes run the release. An `up --target` can skip the upgrade. */
  isUpgraded: () => Promise<boolean>;
  /** Durations of the last upgrade, which can be part of this run. */
  upgradeTimes: () => UpgradeTimes | undefined;
}

/** Creates the hooks of a cluster. All nodes share them, because resources have the names of their nodes. */
export function nodeHooks(component: pulumi.Resource, name: string, args: NodeHooksArgs): NodeHooks {
  const { facts, config, configurations } = args;
  const options = {
    cluster: runningCluster(args),
    machineConfiguration: (node: string) => whenKnown(configurations.get(node) ?? pulumi.output("")),
    healthTimeoutSeconds: config.rollout.healthTimeoutSeconds,
    drainTimeoutSeconds: config.rollout.drainTimeoutSeconds,
    requireReady: config.rollout.requireReady,
    healthChecks: config.rollout.healthChecks,
    storageChecks: config.rollout.storageChecks,
    log: hookLog("warn", component),
    // A status, which the engine does not repeat at the end. As with `hookLog`, it must come from the program itself.
    progress: AsyncResource.bind((message: string) => void pulumi.log.info(message, component, undefined, true)),
  };
  const report = hookLog("info", component);
  const proxmox = new ProxmoxApi(args.shared.proxmox);
  const running = args.deployed?.release;
  const isUpgrade = running !== undefined && running.kubernetes !== facts.release.kubernetes;
  const metal = new Set(facts.nodes.filter((node) => node.metal).map((node) => node.name));
  const created = createdIn(args);
  const isPreview = pulumi.runtime.isDryRun();
  // A preview cannot ask the machines that `up` creates or starts.
  const isMissing = (node: string) =>
    isPreview && (created.machines.has(node) || args.deployed?.nodes.get(node)?.isOff === true);

  const rejoin = lazily(async () => new (await import("./rejoin.ts")).Rejoin({ ...options, created }));
  const rejoinBefore = async (change: "machines" | "configurations") => (await rejoin()).runBefore(change);
  const gate: () => Promise<Gate> = lazily(async () => {
    const runUpgrade = async () => (await upgrade()).run();
    return new (await import("../health/gate.ts")).Gate({
      ...options,
      rejoin: rejoinBefore,
      upgrade: runUpgrade,
      isUpgrade,
    });
  });
  let { upgradeTimes } = args.deployed ?? {};
  const upgrade = lazily(async () => {
    return new (await import("../upgrade/upgrade.ts")).Upgrade({
      ...options,
      release: { ...facts.release, name: facts.releaseName },
      before: running,
      snapshot: {
        folder: args.snapshots.folder,
        password: () => whenKnown(args.snapshots.password),
        store: async () => args.backupStore && whenKnown(args.backupStore),
      },
      removeNodes,
      isNew: (node) => created.configurations.has(node) || isMissing(node),
      gate,
      waves: rolloutWaves(facts.nodes, config.rollout.workersAtOnce).map((wave) => wave.map((node) => node.name)),
      times: upgradeTimes,
      // A continued upgrade takes less time.
      measured: (times) => {
        if (!args.deployed?.upgradingTo) upgradeTimes = { ...upgradeTimes, ...times };
      },
      log: report,
    });
  });
  const describeUpgrade = lazily(async () => {
    const text = await (await upgrade()).preview();
    if (text) report(text);
  });
  const removalFrom = async (nodes: GateNode[]) =>
    new (await import("./removal.ts")).Removal({ ...options, cluster: { ...options.cluster, nodes } });
  const removal = lazily(() => removalFrom(options.cluster.nodes));
  const removeNodes = async () => {
    for (const [node, { address, vmId }] of args.deployed?.nodes ?? []) {
      if (address) await (await removal()).leave({ name: node, address, keepsRunning: vmId === undefined });
    }
  };
  /** Returns false for a node that is not emptied. */
  const empty = async (node: string) => {
    const leaving = options.cluster.nodes.find((each) => each.name === node);
    if (!leaving || node !== args.emptiedNode) return false;
    await (await import("../guards/system-disk.ts")).refuseLostVolumes(node, facts.nodes, options);
    const others = options.cluster.nodes.filter((each) => each !== leaving);
    await (await removalFrom(others)).leave({ ...leaving, keepsRunning: false, isReplaced: true });
    return true;
  };
  const diskGate = lazily(
    async () => new (await import("../health/disk-gate.ts")).DiskGate({ ...options, rejoin: rejoinBefore }),
  );

  const beforeChanges = lazily(args.beforeChanges);
  const before = resourceHook(`${name}-gate`, async ({ name: node }) => {
    await beforeChanges();
    await (await gate()).before(node);
  });
  const join = resourceHook(`${name}-join`, async ({ name: node }) => {
    if (metal.has(node)) await (await gate()).beforeInstall(node);
    if (isUpgrade) await (await gate()).beforeJoin();
  });
  let reverted = revertedUpgrade(args.deployed ?? {}, facts.release, args.image.schematic);
  const revert = async () => {
    await (await gate()).beforeJoin();
    reverted = undefined;
  };
  const describeRevert = async () => {
    const described = describeUpgrade().then(() => "", messageOf);
    const problem = await Promise.race([described, sleep(reportedWithinMs, "no node answers", { ref: false })]);
    return `returns nodes to the previous release${problem ? `; their versions are unknown, because ${problem}` : ""}`;
  };
  const after = resourceHook(`${name}-healthy`, async ({ name: node }) => (await gate()).after(node));
  // No other hook runs after a failed update.
  const failed = new pulumi.ErrorHook(`${name}-not-applied`, async ({ name: node }) => {
    await (await gate()).after(node, false);
    return false;
  });
  const leave = async ({ name: node, oldInputs }: pulumi.ResourceHookArgs) => {
    const { node: address, endpoint } = oldInputs as { node: string; endpoint?: string };
    // The VM's own hook would refuse too late: the next `up` would create the configuration, which skips the gate.
    if (args.isMachineReplaced(node)) throw new Error(replacedMachine(node));
    if (!args.deployedStack.isDestroyed) {
      return (await removal()).leave({ name: node, address, keepsRunning: endpoint !== undefined });
    }
    // Bare-metal machines would keep running a destroyed cluster, whose credentials are deleted.
    if (endpoint !== undefined) await (await removal()).reset({ name: node, address });
  };
  const describeLoss = async ({ name: node }: pulumi.ResourceHookArgs) =>
    args.deployedStack.isDestroyed ? undefined : (await removal()).preview(node, AbortSignal.timeout(reportedWithinMs));
  return {
    machine: vmHooks(name, {
      ...{ gate, diskGate, machineOf: args.machineOf, empty },
      isImported: (node) => facts.nodes.some((each) => each.name === node && each.vm?.isImported),
      site: { stack: pulumi.getStack(), storages: args.shared.proxmox.storages },
      interfacesOf: (host) => proxmox.call("GET", `/nodes/${host}/network`),
    }),
    configuration: {
      beforeCreate: isUpgrade || metal.size > 0 ? [join] : [],
      beforeUpdate: [
        isPreview ? describeChanges(name, { ...options, describeUpgrade, isMissing }, args.resourceOf) : before,
      ],
      afterUpdate: [after],
      onError: [failed],
      beforeDelete: [isPreview ? refusalHook(`${name}-leave`, describeLoss) : resourceHook(`${name}-leave`, leave)],
    },
    revert:
      reverted &&
      (isPreview
        ? previewHook(`${name}-what-reverts`, describeRevert, args.resourceOf)
        : resourceHook(`${name}-revert`, revert)),
    vipHolder: async () => {
      const { talosconfig, isBootstrapped } = args.deployed ?? {};
      if (isPreview || !talosconfig || !isBootstrapped) return undefined;
      const { ClusterTools } = await import("../clients/cluster-tools.ts");
      const running = options.cluster.nodes.filter(
        (node) => node.role === "controlplane" && !created.configurations.has(node.name),
      );
      return new ClusterTools({ ...options.cluster, talosconfig: async () => talosconfig() })
        .use(({ talosctl }) => vipHolder(running, facts.addresses.endpoint, talosctl))
        .catch(() => undefined);
    },
    revertedUpgrade: () => reverted,
    isUpgraded: async () => (await upgrade()).isComplete(),
    upgradeTimes: () => upgradeTimes,
    rejoin: endsWithEngine(async () => {
      // New nodes cannot be absent.
      if (facts.nodes.every((node) => created.configurations.has(node.name))) return [];
      if (!isPreview) {
        // An `up --target` can skip the creation of a configuration, which then has no ID.
        const installing = new Set<string>();
        for (const node of created.configurations) {
          (args.resourceOf(node) as pulumi.CustomResource).id.apply((id) => id && installing.add(node));
        }
        await (await rejoin()).run((node) => installing.has(node));
        if (minorNumber(facts.release.talos) >= 14) await (await gate()).finishReboots();
        return [];
      }
      const known = Promise.all([rejoin(), options.cluster.talosconfig()])
        .then(([made]) => made.preview(AbortSignal.timeout(reportedWithinMs)))
        .catch((): Absence[] => []);
      const absent = await Promise.race([known, sleep(reportedWithinMs, undefined, { ref: false })]);
      if (!absent) {
        report(uncheckedNodes);
        return [];
      }
      const { describe } = await import("./rejoin.ts");
      for (const absence of absent) options.log(describe(absence, facts.name));
      return absent.map(({ node }) => node.name);
    }),
  };
}

/** Returns nodes whose machine or configuration is not in the state yet, and those with an emptied or another machine. */
function createdIn({ facts, deployed }: NodeHooksArgs): Created {
  const nodesWith = (isCreated: (node: NodePlan, state: DeployedNode | undefined) => unknown) =>
    new Set(facts.nodes.filter((node) => isCreated(node, deployed?.nodes.get(node.name))).map(({ name }) => name));
  return {
    machines: nodesWith(({ vm, macAddress }, state) =>
      vm ? !state?.disks || state.isEmptied : state?.netbootMac && macAddress && state.netbootMac !== macAddress,
    ),
    configurations: nodesWith((_, state) => state?.address === undefined),
  };
}

function describeChanges(
  name: string,
  options: ConfigurationPreviewOptions & { isMissing: (node: string) => boolean },
  resourceOf: NodeHooksArgs["resourceOf"],
): pulumi.ResourceHook {
  const preview = lazily(
    async () => new (await import("../configuration/configuration-preview.ts")).ConfigurationPreview(options),
  );
  return previewHook(
    `${name}-what-changes`,
    async ({ name: node }) => {
      if (options.isMissing(node)) return undefined;
      // If the cluster's secrets are recreated, their values are unknown before the update.
      const known = Promise.all([options.machineConfiguration(node), options.cluster.talosconfig()]);
      const given = await Promise.race([known, sleep(knownWithinMs, undefined, { ref: false })]);
      return given && (await preview()).describe(node);
    },
    resourceOf,
  );
}

function runningCluster({ facts, config, talosconfig, deployed }: NodeHooksArgs): RunningCluster {
  const nodes = facts.nodes.map(({ name, role, addresses: [address = "", second], metal }) => {
    const { maintenanceAddress = address } = metal ?? {};
    if (maintenanceAddress === second) return { name, role, address, leasedAddress: second };
    return { name, role, address, ...(maintenanceAddress === address ? {} : { maintenanceAddress }) };
  });
  return {
    name: facts.name,
    talos: facts.release.talos,
    nodes,
    isNew: deployed !== undefined && !deployed.isBootstrapped,
    allowsPluginChange: config.allowNetworkPluginChange,
    talosconfig: () => whenKnown(talosconfig),
  };
}

function lazily<T>(make: () => Promise<T>): () => Promise<T> {
  let made: Promise<T> | undefined;
  return () => {
    made ??= make();
    return made;
  };
}
