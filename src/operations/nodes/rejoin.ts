/**
 * Restores planned nodes that are outside their cluster: a recreated machine, a control plane that left etcd before its
 * removal was interrupted, or a node that an interrupted run left cordoned. Pulumi sees no change in these cases.
 * Source: github.com/siderolabs/talos, v1.11.5: internal/pkg/etcd/etcd.go (`LeaveCluster` stops etcd and deletes its
 * data) and internal/app/machined/pkg/system/services/etcd.go (a control plane without data joins when etcd starts).
 */

import { RunError } from "@pulumi/pulumi";
import { cli, orrery, stackFileCommand } from "../../config/command-name.ts";
import { hintedStack } from "../../config/hint-context.ts";
import { messageOf } from "../../model/message.ts";
import { shortName } from "../../model/node-names.ts";
import { observe, optionalDetail } from "../../model/observation.ts";
import { failureMessage } from "../../model/reports.ts";
import { requireTools } from "../../util/required-tools.ts";
import { stopSignal } from "../../util/run-tool.ts";
import { describeUnmet, requireWithin, tryUntil, waitUntil } from "../../util/wait.ts";
import { offlineMembers } from "../clients/cluster-description.ts";
import { controlPlanesOf, type GateNode } from "../clients/cluster-nodes.ts";
import { LiveCluster, type Tools } from "../clients/live-cluster.ts";
import { Operation, type OperationOptions } from "../clients/operation.ts";
import { summarize, unmetBy } from "../clients/progress.ts";
import type { NodeAddress } from "../clients/talosctl.ts";
import { linkProblem } from "../configuration/configuration-problem.ts";
import { install, previewInstallation } from "../configuration/first-configuration.ts";
import { rebootNode } from "../gate/reboot-node.ts";
import {
  type Absence,
  type Created,
  describeAbsence,
  lostMachine,
  type Membership,
  noWait,
  owingReboot,
  possiblyAbsent,
  readMembership,
  remedyFor,
  stageOf,
  type Timeouts,
} from "../health/absence.ts";
import { describeBroken, isDown } from "../health/broken-nodes.ts";
import { quorumReasons, readEtcdHealth } from "../health/health.ts";
import { nodeReasons } from "../health/node-health.ts";
import { waitingFor } from "../health/wait-causes.ts";
import { versionsIn, withRunningKubernetes } from "../observed/configured-versions.ts";
import {
  describeDisplaced,
  describeMissing,
  findMachine,
  findWaiting,
  oldMachineProblem,
  unknownMachineProblem,
} from "../observed/find-machine.ts";
import { inspectMachine } from "../observed/hardware-requirements.ts";
import { otherSystemDisk } from "../observed/install-disk.ts";
import { answerOf } from "../observed/liveness/talos-probe.ts";
import { readDisks } from "../observed/storage/disk-contents.ts";
import { erasureOn } from "../observed/storage/erased-claims.ts";
import { beforeErasure, catchUpOnErasures, describeUnmarked, type ErasureAccess } from "./erased-disks.ts";
import { dataOf } from "./etcd/lost-etcd.ts";
import { waitForJoining } from "./etcd/wait-for-members.ts";
import { Installations } from "./installations.ts";
import { renewLonghornDisks } from "./longhorn-disks.ts";
import type { BootImages } from "./vms/boot-images.ts";
import type { FirstBoots } from "./vms/first-boot.ts";
import type { VolumeCordon } from "./volume-cordon.ts";
import { Arrival } from "./wait-for-install.ts";

interface RejoinOptions extends Omit<OperationOptions, "drainTimeoutSeconds" | "requireReady"> {
  created: Created;
  /** Runs before a node is repaired. Throws in a destroy or a refresh, or if `--target` leaves the node out. */
  beforeRepair: (nodes: readonly string[]) => Promise<void>;
  /** Returns whether this run starts the VM of a node. */
  isStarted: (node: string) => boolean;
  bootImages: Pick<BootImages, "findIdle" | "boot">;
  /** Resets new VMs whose first boot hangs. @default no VM is reset */
  firstBoots?: Pick<FirstBoots, "requireIfCreated" | "exempt">;
  /** Cordons a node whose user volumes are not ready. */
  volumeCordon: Pick<VolumeCordon, "check">;
  /** Folder for the local notes about erased disks. @default no notes are kept */
  erasureFolder?: string;
}

const answerSeconds = 30;
/** Time for a machine to answer again after its installation. */
const rebootSeconds = 180;
/** Time for which a VM must be idle before it is restarted, and before a preview announces that. */
const idleSeconds = { update: 60, preview: 5 };

export class Rejoin extends Operation<RejoinOptions> {
  /** Nodes in Kubernetes at the last check, so that other checks need no request. */
  seen: Membership["nodes"] = [];
  private readonly reported = new Set<string>();
  private readonly before = new Map<string, Promise<void>>();

  /**
   * Restores all absent nodes, and waits until new control planes vote. All resources of the nodes must exist.
   * @param isInstalling whether this run has applied a node's first configuration. @default no node
   * @throws Error if one of them does not become healthy in time
   */
  async run(isInstalling: (node: string) => boolean = () => false): Promise<void> {
    const { cluster, log } = this.options;
    try {
      requireTools(cluster.talos);
    } catch (error) {
      // Missing tools only cause a warning, because an `up` without changes to nodes does not need this check.
      log(`cannot check the nodes of cluster ${cluster.name}: ${messageOf(error)}`, { reason: "postponed" });
      return;
    }
    const tools = await this.live.connect();
    const membership = await this.restore(tools, () => true);
    if (!membership) return;
    this.seen = membership.nodes;
    for (const node of membership.nodes.filter(({ name }) => isInstalling(name)))
      await this.options.volumeCordon.check(node, tools);
    // A new node can have the name of a removed node, whose disks Longhorn still remembers.
    await renewLonghornDisks(cluster.nodes.map(({ name }) => name).filter(isInstalling), tools, log);
    const absent = cluster.nodes.filter(({ name }) => !membership.nodes.some((node) => node.name === name));
    await new Arrival(this.options).afterBootstrap(absent, isInstalling);
    await waitForJoining(this.options, membership.members, isInstalling, tools.talosctl);
    // Retry marking the PVCs that lost their data with an erased disk. The first attempt might have failed because a
    // webhook needed one of the restored nodes.
    await catchUpOnErasures(this.options.erasureFolder, { live: this.live, warn: log });
  }

  /**
   * Restores absent nodes before other nodes change, once in a run for each kind of change. It skips a node that is in
   * neither etcd nor Kubernetes if this run still has to create its configuration or, before VMs change, its VM.
   * {@link run} handles that node later.
   */
  runBefore(change: "machines" | "configurations"): Promise<void> {
    const { machines, configurations } = this.options.created;
    const isReady = (name: string) => !configurations.has(name) && (change === "configurations" || !machines.has(name));
    const done =
      this.before.get(change) ??
      this.live.connect().then(async (tools) => {
        await this.restore(
          tools,
          ({ name }, { members, nodes }) =>
            isReady(name) ||
            nodes.some((node) => node.name === name) ||
            members.some(({ hostname }) => hostname === shortName(name)),
        );
      });
    this.before.set(change, done);
    return done;
  }

  /** Configures the empty machines of a cluster without etcd, because restoring a snapshot needs configured nodes. */
  async prepareRestore(): Promise<void> {
    const { cluster, created } = this.options;
    // Wait for all control plane nodes, because an interrupted run can have created a VM that still boots.
    const booting = cluster.nodes.filter(({ name, role }) => role === "controlplane" || lostMachine(name, created));
    const tools = await this.live.connect();
    await this.configureLost(await this.findLost(booting, tools), tools);
  }

  /** Finds the nodes that {@link run} will restore or report. Empty if no node answers. */
  async preview(): Promise<Absence[]> {
    const { cluster, created } = this.options;
    const tools = await new LiveCluster(cluster).connect();
    const seen = await observe(() => readMembership(cluster.nodes, tools));
    const membership = seen.isKnown ? seen.value : undefined;
    this.seen = membership?.nodes ?? [];
    const idle = async (node: GateNode): Promise<Absence[]> =>
      (await this.idleVm(node, tools, idleSeconds.preview)) ? [{ node, remedy: "boot" }] : [];
    if (!membership) {
      if (cluster.isNew) return this.refusedAttempts();
      const lost = await Promise.all([this.lostControlPlanes(tools), ...cluster.nodes.map(idle)]);
      return Promise.all(lost.flat().map((absence) => withDisk(absence, tools)));
    }
    const absent = possiblyAbsent(cluster.nodes, membership, created).map(async (node): Promise<Absence[]> => {
      const problem = await observe(() => this.machineProblem(node, tools, { isPreview: true }));
      if (problem.isKnown && problem.value) return [{ node, remedy: "configure", problem: problem.value }];
      const remedy = await observe(() => this.remedy(node, membership, tools, noWait));
      const failed = [problem, remedy].find((each) => !each.isKnown);
      // Don't warn if the caller has cancelled the preview, because it reports that itself.
      if (failed && !stopSignal()?.aborted) {
        const text = `cannot check whether \`up\` must restore ${node.name}: ${failed.reason}`;
        this.options.log(text, { effects: ["unknown"], nodes: [node.name], reason: "unchecked-nodes" });
      }
      const absences =
        remedy.isKnown && remedy.value ? [await withDisk({ node, remedy: remedy.value }, tools)] : await idle(node);
      if (absences.length === 0) await this.reportBroken(node, membership, tools);
      return absences;
    });
    const owing = owingReboot(cluster.nodes, membership.nodes).map((node): Absence => ({ node, remedy: "finish" }));
    return [...(await Promise.all(absent)).flat(), ...owing];
  }

  /** Returns the bare metal of a new cluster whose installation has failed, and must not be repeated. */
  private async refusedAttempts(): Promise<Absence[]> {
    const { cluster } = this.options;
    const asked = cluster.nodes.map(async (node): Promise<Absence[]> => {
      const change = this.isRecordedMetal(node)
        ? await previewInstallation(node, cluster, { isRecorded: true })
        : undefined;
      return change?.refusal ? [{ node, remedy: "configure", problem: change.detail }] : [];
    });
    return (await Promise.all(asked)).flat();
  }

  /**
   * Restores the wanted nodes that are absent. Returns the cluster's members from before that; undefined if the cluster
   * is not available.
   */
  private async restore(
    tools: Tools,
    isWanted: (node: GateNode, membership: Membership) => boolean,
  ): Promise<Membership | undefined> {
    const { cluster, created, healthTimeoutSeconds, log } = this.options;
    const membership = await this.membership(tools);
    if (!membership) return undefined;
    await catchUpOnErasures(this.options.erasureFolder, { live: this.live });
    // After a boot, a kubelet on a slow machine registers its node minutes after Talos is running.
    const registration = cluster.isNew ? 0 : Math.max(2 * answerSeconds, healthTimeoutSeconds / 6);
    const timeouts = { boot: healthTimeoutSeconds, answer: answerSeconds, registration };
    for (const node of possiblyAbsent(cluster.nodes, membership, created)) {
      if (!isWanted(node, membership)) continue;
      await this.options.firstBoots?.requireIfCreated(node);
      const find = () => this.remedy(node, membership, tools, timeouts);
      const remedy = (await find()) ?? ((await this.bootIfIdle(node, tools)) ? await find() : undefined);
      if (!remedy || remedy === "configure") await this.checkMachine(node, tools);
      if (!remedy) {
        await this.reportBroken(node, membership, tools);
        continue;
      }
      if (remedy === "wipe" || remedy === "wipe-etcd")
        throw new RunError(describeAbsence({ node, remedy }, cluster.name));
      await this.options.beforeRepair([node.name]);
      // Take the cluster's lock first, because the node can be absent because of another run.
      await this.options.lock.hold();
      // Acquiring the lock can take a minute, in which the node may have joined.
      if (remedy === "reboot" && !(await this.remedy(node, membership, tools, noWait))) continue;
      log(describeAbsence({ node, remedy }, cluster.name));
      try {
        if (remedy === "configure") await this.configure(node, membership, tools);
        if (remedy === "reboot") await this.reboot(node, membership, tools);
        // A node that a user has cordoned stays cordoned after its machine was replaced.
        const seen = membership.nodes.find(({ name }) => name === node.name);
        if (!seen?.beforeOffline && (remedy !== "configure" || seen?.cordonedByRun)) await this.uncordon(node, tools);
        if (remedy === "configure" && seen) await this.options.volumeCordon.check(seen, tools);
      } catch (error) {
        throw new RunError(
          `cannot restore ${node.name} in cluster ${cluster.name}: ${messageOf(error)}; ` +
            `check \`${cli("talosctl")} -n ${node.address} dmesg\`, then run \`up\` again`,
        );
      }
    }
    return membership;
  }

  /**
   * Returns whether a node is bare metal whose configuration is already in the state. Pulumi's Talos provider installs
   * new bare metal itself.
   */
  private isRecordedMetal({ name, macAddresses }: GateNode): boolean {
    return macAddresses !== undefined && !this.options.created.configurations.has(name);
  }

  private async machineProblem(node: GateNode, tools: Tools, { isPreview = false } = {}): Promise<string | undefined> {
    if (!this.isRecordedMetal(node)) return undefined;
    const { kind } = await answerOf(node, tools.talosctl);
    if (kind === "running") return undefined;
    const problem = await unknownMachineProblem(node, tools);
    if (problem || !(kind === "empty" || (await findWaiting(node, tools)))) return problem;
    return oldMachineProblem(node, this.options.cluster, tools, isPreview);
  }

  /** @throws RunError if an empty machine is not that of the node, or could not be reached after its installation */
  private async checkMachine(node: GateNode, tools: Tools): Promise<void> {
    if (!this.isRecordedMetal(node)) return;
    const { cluster, machineConfiguration } = this.options;
    let problem = await this.machineProblem(node, tools);
    const found = problem ? undefined : await findMachine(node, tools);
    if (found?.status.stage === "maintenance") {
      const waiting = { ...node, maintenanceAddress: found.at.address };
      problem = await linkProblem(waiting, "", await machineConfiguration(node.name), tools.talosctl);
      const disk = node.isKept ? undefined : await otherSystemDisk(found.at, node.installDisk, tools.talosctl);
      const wanted = typeof node.installDisk === "string" ? node.installDisk : JSON.stringify(node.installDisk);
      if (disk) this.options.log(`Talos stays on ${disk} of ${node.name}, although \`installDisk\` is ${wanted}`);
    }
    if (problem) throw new RunError(describeAbsence({ node, remedy: "configure", problem }, cluster.name));
  }

  /** Reports a node that does not work, and for which this class has no remedy. */
  private async reportBroken(node: GateNode, { nodes }: Membership, tools: Tools): Promise<void> {
    const { cluster, created, isStarted, log } = this.options;
    const { name } = node;
    if (cluster.isNew || created.configurations.has(name) || isStarted(name) || this.reported.has(name)) return;
    const isMissing = this.isRecordedMetal(node) && !(await findMachine(node, tools));
    if (isMissing) log(await describeMissing(node, tools));
    if (node.nextAddress && node.address === node.maintenanceAddress) {
      this.reported.add(name);
      return log(describeDisplaced({ name, address: node.nextAddress }, node.address));
    }
    const isBroken = !created.machines.has(name) && nodes.some((seen) => seen.name === name && isDown(seen));
    const text = isBroken && (await describeBroken(node, tools.talosctl));
    if (text) log(text, { reason: "broken-node", nodes: [name], stableText: `${name} is not ready` });
    if (text || isMissing) this.reported.add(name);
  }

  /**
   * Returns how to restore a node. Nodes of a new cluster are never rebooted: they cannot have left it, and their
   * kubelets can take minutes to retry the API server.
   */
  private async remedy(node: GateNode, membership: Membership, tools: Tools, timeouts: Timeouts) {
    const { cluster, created } = this.options;
    const remedy = await remedyFor(node, membership, created, tools, timeouts);
    return cluster.isNew && remedy === "reboot" ? undefined : remedy;
  }

  /** Returns the cluster's members; undefined if it is not available and nothing can be done about it. */
  private async membership(tools: Tools): Promise<Membership | undefined> {
    const { cluster, created, log } = this.options;
    let found: Membership | undefined;
    const reasons = await tryUntil(async () => {
      found = await readMembership(cluster.nodes, tools);
    }, answerSeconds);
    // A new cluster has nothing to restore. `pulumi destroy` also runs the program for one that was never bootstrapped.
    if (found || cluster.isNew) return found;
    const lost = await this.findLost(
      cluster.nodes.filter(({ name }) => lostMachine(name, created)),
      tools,
    );
    if (lost.length === 0) {
      log(`cannot check the nodes of cluster ${cluster.name}: ${reasons.join("; ")}`, { reason: "postponed" });
      return undefined;
    }
    const voters = (await readEtcdHealth(cluster.nodes, tools.talosctl)).filter(({ isLearner }) => !isLearner);
    if (2 * lost.length + offlineMembers(cluster).length < voters.length) {
      throw new RunError(
        `cannot restore ${lost.map(({ node }) => node.name).join(", ")} in cluster ${cluster.name}: ${reasons.join("; ")}; ` +
          "ensure that the other control plane nodes run, then run `up` again",
      );
    }
    await this.options.beforeRepair(lost.map(({ node }) => node.name));
    // etcd has lost its quorum too. Configure the machines anyway, because a snapshot can only be restored on
    // configured control plane nodes.
    await this.configureLost(lost, tools);
    // The CLI recognizes this failure by this part alone, because Pulumi can mask a name or a command that contains a
    // secret.
    const loss = failureMessage("lost-etcd", "has lost its data: no control plane has a working etcd member");
    throw new RunError(
      `cluster ${cluster.name} ${loss}; the control plane nodes have their ` +
        `configuration and wait for a snapshot: \`${orrery(`restore ${hintedStack(cluster.name)} --from <snapshot>`)}\` restores it, ` +
        "and `--from none` starts an empty cluster",
    );
  }

  /** Waits for machines that boot, and returns the control planes without data. */
  private async findLost(booting: GateNode[], tools: Tools): Promise<Absence[]> {
    const { cluster, healthTimeoutSeconds } = this.options;
    await Promise.all(booting.map((node) => this.options.firstBoots?.requireIfCreated(node)));
    await Promise.all(booting.map((node) => stageOf(node, tools.talosctl, healthTimeoutSeconds)));
    await Promise.all(cluster.nodes.map((node) => this.bootIfIdle(node, tools)));
    await Promise.all(cluster.nodes.map((node) => this.checkMachine(node, tools)));
    await this.waitForInstalled(tools);
    return this.lostControlPlanes(tools);
  }

  private async configureLost(lost: Absence[], tools: Tools): Promise<void> {
    const { cluster, created } = this.options;
    // Leave new nodes to their Pulumi resource. Unless that resource is in the state, no later run could remove them.
    const isRecorded = ({ name }: GateNode) => !created.configurations.has(name);
    for (const { node, remedy } of lost) if (remedy === "configure" && isRecorded(node)) await this.apply(node, tools);
    // Configure lost workers now. After a restore, Kubernetes reports them as ready for a minute, so the next `up`
    // would skip them.
    for (const node of cluster.nodes.filter((node) => node.role === "worker" && isRecorded(node))) {
      if ((await stageOf(node, tools.talosctl, 0)) === "maintenance") await this.apply(node, tools);
    }
  }

  /** Returns a node's VM if it runs no operating system. Skips new machines, which already have their boot image. */
  private async idleVm(node: GateNode, { talosctl }: Tools, seconds: number) {
    const { bootImages, created } = this.options;
    if (created.machines.has(node.name) || created.configurations.has(node.name)) return undefined;
    // Skip a node whose Talos answers, because a VM in maintenance mode can look idle too.
    if (await stageOf(node, talosctl, 0)) return undefined;
    return bootImages.findIdle(node.name, seconds);
  }

  /**
   * Starts the boot image in a VM that has lost its system, and waits until it answers. Returns false for other nodes.
   */
  private async bootIfIdle(node: GateNode, tools: Tools): Promise<boolean> {
    const { bootImages, cluster, healthTimeoutSeconds, log } = this.options;
    const vm = await this.idleVm(node, tools, idleSeconds.update);
    if (!vm) return false;
    await this.options.beforeRepair([node.name]);
    log(describeAbsence({ node, remedy: "boot" }, cluster.name));
    const failure = (reason: string) =>
      new RunError(
        `cannot restore ${node.name} in cluster ${cluster.name}: ${reason}; ` +
          `check the console of VM ${vm.vmId}, or run ${stackFileCommand(`replace ${hintedStack(cluster.name)} ${node.name}`)}`,
      );
    await bootImages.boot(vm).catch((error: unknown) => Promise.reject(failure(messageOf(error))));
    if (await stageOf(node, tools.talosctl, healthTimeoutSeconds)) return true;
    throw failure("it does not answer after a restart with the boot image");
  }

  /** If a control plane node has no data, waits for the others, which can still be installing after an earlier run. */
  private async waitForInstalled(tools: Tools): Promise<void> {
    let hasLoss = false;
    await waitUntil(
      async () => {
        const states = await Promise.all(
          controlPlanesOf(this.options.cluster.nodes).map((node) => dataOf(node, tools)),
        );
        hasLoss ||= states.some((state) => state === "unconfigured" || state === "empty");
        return hasLoss ? states.filter((state) => state === "not-ready") : [];
      },
      Math.min(rebootSeconds, this.options.healthTimeoutSeconds),
    );
  }

  /**
   * Returns the control plane nodes that have lost their etcd data. A node that is configured but empty only counts if
   * all are, or if another one has no configuration.
   */
  private async lostControlPlanes(tools: Tools): Promise<Absence[]> {
    const { cluster, created } = this.options;
    const controlPlanes = controlPlanesOf(cluster.nodes);
    const states = await Promise.all(controlPlanes.map((node) => dataOf(node, tools)));
    if (states.every((state) => state === "empty")) return controlPlanes.map((node) => ({ node, remedy: "restore" }));
    if (!states.includes("unconfigured")) return [];
    return controlPlanes.flatMap((node, index): Absence[] => {
      if (states[index] === "unconfigured") return [{ node, remedy: "configure" }];
      return states[index] === "empty" && !created.configurations.has(node.name) ? [{ node, remedy: "restore" }] : [];
    });
  }

  /**
   * Configures an empty machine. First removes the lost machine's member from etcd, because it counts for the quorum.
   * The node gets the cluster's current Kubernetes version, because a pending upgrade starts after it has joined.
   */
  private async configure(node: GateNode, { witness, members }: Membership, tools: Tools): Promise<void> {
    const dead = members.find(({ hostname, address }) => hostname === shortName(node.name) || address === node.address);
    if (dead) await tools.talosctl.removeEtcdMember(witness, dead.id);
    const { kubelet } = versionsIn(await tools.talosctl.machineConfiguration(witness));
    const next = await this.options.machineConfiguration(node.name);
    const configuration = kubelet ? withRunningKubernetes(next, this.options.cluster.talos, kubelet) : next;
    const options = { ...this.options, machineConfiguration: async () => configuration, log: () => {} };
    await renewLonghornDisks([node.name], tools, this.options.log);
    const beforeInstall = (at: NodeAddress) => this.markLostVolumes(node, at, configuration, tools);
    const installations = new Installations({ ...options, beforeInstall }, tools);
    await installations.follow({ node });
    const missing = await installations.wait("waiting for a node", async () => {
      const reasons = await nodeReasons(node, tools.talosctl, tools.kubernetes).catch((error: unknown) => [
        unmetBy(error),
      ]);
      const [text, summary] = [reasons.map(describeUnmet).join("; "), reasons.map(summarize).join("; ")];
      return reasons.length > 0 ? [{ node, reason: { text, summary, phase: undefined } }] : [];
    });
    if (missing.length > 0) throw new Error(missing.join("; "));
  }

  /** Marks the PVCs whose data a bare-metal machine no longer has. A hook does that for VMs. */
  private async markLostVolumes(
    node: GateNode,
    at: NodeAddress,
    configuration: string,
    tools: Tools,
    hasEtcd = true,
  ): Promise<void> {
    const { erasureFolder, log } = this.options;
    if (!erasureFolder || !this.isRecordedMetal(node)) return;
    try {
      const erasure = erasureOn(await readDisks(at, tools.talosctl), configuration);
      if (!erasure) return;
      const access: ErasureAccess = { live: this.live, warn: log };
      await beforeErasure(erasureFolder, node.name, erasure, hasEtcd ? access : undefined);
    } catch (error) {
      log(describeUnmarked(node.name, messageOf(error)));
    }
  }

  private async apply(node: GateNode, tools: Tools): Promise<void> {
    this.options.firstBoots?.exempt(node.name);
    const at = (await findWaiting(node, tools))?.at ?? node;
    const configuration = await this.options.machineConfiguration(node.name);
    await install(node, at, configuration, tools, () => this.markLostVolumes(node, at, configuration, tools, false));
  }

  /**
   * Reboots a node so that it rejoins. Checks the quorum first if the node is still an etcd member, which a control
   * plane node can be even if Kubernetes doesn't list it.
   */
  private async reboot(node: GateNode, { members }: Membership, tools: Tools): Promise<void> {
    const { cluster, healthTimeoutSeconds, progress } = this.options;
    if (members.some(({ hostname }) => hostname === shortName(node.name))) {
      await requireWithin(healthTimeoutSeconds, async () =>
        quorumReasons(
          [...(await readEtcdHealth(cluster.nodes, tools.talosctl)), ...offlineMembers(cluster)],
          node,
          tools.talosctl,
        ),
      );
    }
    const before = await tools.talosctl.machineStatus(node);
    await rebootNode(node, tools, { skipsGate: "not-in-kubernetes", healthTimeoutSeconds, progress });
    await requireWithin(
      healthTimeoutSeconds,
      waitingFor(node, tools.talosctl, progress, async () =>
        nodeReasons(node, tools.talosctl, tools.kubernetes, { before, mustReboot: true }),
      ),
    );
  }

  private uncordon({ name }: GateNode, { kubernetes }: Tools): Promise<void> {
    return requireWithin(this.options.healthTimeoutSeconds, () => kubernetes.uncordon(name));
  }
}

/** Adds the disk and the system that a machine will have, or why it will not be installed. */
async function withDisk(absence: Absence, tools: Tools): Promise<Absence> {
  const { node, remedy } = absence;
  const found = remedy === "configure" && (node.installDisk || node.system) && (await findMachine(node, tools));
  return found ? { ...absence, ...(await optionalDetail(inspectMachine(node, found.at, tools.talosctl))) } : absence;
}
