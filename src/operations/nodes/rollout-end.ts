import type * as pulumi from "@pulumi/pulumi";
import { settingsPlace } from "../../config/command-name.ts";
import { messageOf } from "../../model/message.ts";
import { observe } from "../../model/observation.ts";
import type { MaybeObserved } from "../../model/observed.ts";
import { onlineNodes } from "../../model/offline.ts";
import { unknown } from "../../model/verdict.ts";
import type { ProxmoxApi } from "../../proxmox/api.ts";
import { ApartRule, haHost, keptApart } from "../../proxmox/ha/anti-affinity.ts";
import { VmControl } from "../../proxmox/vms/vm-control.ts";
import type { MachineContext } from "../../talos/infrastructure.ts";
import { whileAnswering } from "../../util/idle-timeout.ts";
import { outdatedTaint } from "../clients/kubernetes-nodes.ts";
import { LiveCluster } from "../clients/live-cluster.ts";
import type { OperationOptions } from "../clients/operation.ts";
import { describeOldMarks, vmsWithOldMarks } from "../conditions/old-marks.ts";
import type { Gate } from "../gate/gate.ts";
import { describePending, findPendingVms, restartVm } from "../gate/pending-vms.ts";
import type { Created } from "../health/absence.ts";
import { type Absence, describeAbsence, meaningOfAbsence } from "../health/absence.ts";
import type { SetAside } from "../offline/isolate.ts";
import { dueNodes } from "../offline/isolate.ts";
import type { Readmission } from "../offline/readmission.ts";
import type { CatchUp } from "../upgrade/catch-up.ts";
import { requireUntainted } from "../upgrade/outdated-taint.compat.ts";
import type { NewEndpoint } from "./new-endpoint.ts";
import type { NodeMetadata } from "./node-metadata.ts";
import type { Rejoin } from "./rejoin.ts";
import type { Repairs } from "./repairs.ts";
import type { RolloutLock } from "./rollout-lock.ts";
import type { BootImages } from "./vms/boot-images.ts";
import type { VolumeCordon } from "./volume-cordon.ts";
import type { Arrival } from "./wait-for-install.ts";

const uncheckedNodes =
  "the nodes did not report in time; `up` checks whether all of them are in the cluster, and can reboot those that are not";

interface RolloutEndArgs extends Pick<MachineContext, "facts"> {
  deployed: MaybeObserved;
  stack: string;
  isPreview: boolean;
  /** Whether this run creates the cluster. */
  isBootstrapping: boolean;
  /** Whether the run only installs the lost nodes, so that a snapshot of etcd can be restored. @default false */
  awaitsEtcd?: boolean;
  proxmox: ProxmoxApi;
  lock: RolloutLock;
  repairs: Repairs;
  resourceOf: (node: string) => pulumi.Resource | undefined;
}

/** The operations that run at the end of a rollout. */
export interface EndOperations {
  options: OperationOptions;
  created: Created;
  arrival: Arrival;
  rejoin: Rejoin;
  setAside: SetAside;
  readmission: Readmission;
  catchUp: CatchUp;
  metadata: NodeMetadata;
  volumeCordon: VolumeCordon;
  bootImages: BootImages;
  /** Undefined if the endpoint stays. */
  newEndpoint?: NewEndpoint;
  gate: Gate;
  describeDrains: (nodes: string[]) => Promise<void>;
}

/** Nodes that `up` will act on although none of their resources changes. */
export interface PlannedRepairs {
  /** Nodes that must rejoin the cluster or restart. @default none */
  absent?: string[];
  /** Nodes that keep running, while only their settings in Proxmox VE or Kubernetes change. @default none */
  pending?: string[];
}

/**
 * Runs after the last node has changed, and does the "repairs": work for which Pulumi sees no change in a resource,
 * such as finishing an interrupted reboot.
 */
export class RolloutEnd {
  private readonly args: RolloutEndArgs;

  constructor(args: RolloutEndArgs) {
    this.args = args;
  }

  /** Waits for new nodes and runs the repairs. A preview instead returns the nodes that `up` would repair. */
  async run(operations: EndOperations): Promise<PlannedRepairs> {
    if (this.args.awaitsEtcd) return operations.rejoin.prepareRestore().then(() => ({}));
    // If all nodes are new, there is nothing to repair, and only their installation is left.
    if (operations.options.cluster.nodes.every((node) => operations.created.configurations.has(node.name))) {
      if (!this.args.isBootstrapping) return {};
      const isNew = this.newlyConfigured(operations);
      await operations.arrival.afterBootstrap(operations.options.cluster.nodes, isNew);
      await operations.arrival.reinstallWorkers(isNew);
      await operations.metadata.finish();
      await this.emptyDrives(operations);
      return {};
    }
    if (this.args.isPreview) {
      // If `--target` or `--exclude` leaves out nodes, only report absent nodes, because the other repairs need all
      // nodes.
      if (this.args.repairs.spared.size > 0) return { absent: await this.describeAbsent(operations) };
      const nodesOf = async (...steps: Promise<string[]>[]) => [...new Set((await Promise.all(steps)).flat())];
      const [absent, pending] = await Promise.all([
        nodesOf(this.describeNodes(operations), this.finishVms(operations)),
        nodesOf(this.describeDrives(operations), this.finishMoves(operations), this.removeOldMarks(operations)),
      ]);
      this.reportForgotten(operations);
      const marked = [...this.describeOffline(operations), ...(await this.removeTaints(operations))];
      marked.push(...(await operations.metadata.describeDue(operations.rejoin.seen)));
      marked.push(...(await this.endVolumeCordons(operations)));
      return { absent, pending: [...new Set([...pending, ...marked])] };
    }
    await this.args.lock.step(async () => {
      await this.removeOldMarks(operations);
      await this.finishMoves(operations);
      await operations.setAside.run(() => this.args.repairs.requireUpdate());
      await this.repair(operations);
      this.reportForgotten(operations);
      await operations.newEndpoint?.after();
      await this.removeTaints(operations);
      await this.catchUp(operations);
      await this.finishVms(operations);
      await this.readmit(operations);
      await operations.metadata.finish(operations.rejoin.seen);
      await this.endVolumeCordons(operations);
      await this.emptyDrives(operations);
      await this.args.lock.end();
    });
    return {};
  }

  /**
   * Returns a test for whether this run has applied a node's first configuration. The test uses the ID of the
   * configuration's resource, which stays unknown if `up --target` skips the resource.
   */
  private newlyConfigured({ created }: EndOperations): (node: string) => boolean {
    const configured = new Set<string>();
    for (const node of created.configurations) {
      (this.args.resourceOf(node) as pulumi.CustomResource).id.apply((id) => id && configured.add(node));
    }
    return (node) => configured.has(node);
  }

  private async repair(operations: EndOperations): Promise<void> {
    const { rejoin, gate } = operations;
    await rejoin.run(this.newlyConfigured(operations));
    await gate.finishReboots(() => this.args.repairs.requireUpdate());
  }

  /**
   * Warns about nodes that have left the stack file but were never in the state, because the response to their first
   * configuration was lost. Pulumi can't remove these nodes.
   */
  private reportForgotten({ rejoin, options: { log } }: EndOperations): void {
    const { facts, deployed } = this.args;
    for (const name of deployed.unrecordedNodes ?? []) {
      if (facts.nodes.some((node) => node.name === name) || !rejoin.seen.some((node) => node.name === name)) continue;
      log(
        `${name} is still in the cluster, but not in the state, so \`up\` cannot remove or reset it; ` +
          `add it to ${settingsPlace()} again, run \`up\`, and then remove it`,
      );
    }
  }

  private async catchUp({ catchUp, rejoin }: EndOperations): Promise<void> {
    const behind = await catchUp.find(rejoin.seen);
    if (behind.length + catchUp.unfinished.length === 0) return;
    await this.args.repairs.requireUpdate();
    if (behind.length > 0) await catchUp.run(behind);
    catchUp.requireFinished();
  }

  private async readmit({ readmission, rejoin }: EndOperations): Promise<void> {
    for (const node of readmission.find(rejoin.seen)) {
      await this.args.repairs.requireUpdate();
      await readmission.run(node);
    }
  }

  /** Uncordons the nodes whose user volumes have become ready, and returns them. A preview only reports them. */
  private async endVolumeCordons({ volumeCordon, rejoin, options: { log } }: EndOperations): Promise<string[]> {
    const ready = await volumeCordon.findReady(rejoin.seen);
    for (const node of ready) {
      if (this.args.isPreview) log(`the user volumes of ${node} are ready: \`up\` uncordons it`);
      else await this.args.repairs.requireUpdate().then(() => volumeCordon.release(node));
    }
    return ready;
  }

  /**
   * Reports and returns the nodes that `up` marks as offline in Kubernetes, and those that return from being offline.
   */
  private describeOffline({ readmission, rejoin, options: { cluster, log } }: EndOperations): string[] {
    const [leaving, returning] = [dueNodes(cluster, rejoin.seen), readmission.find(rejoin.seen)];
    for (const { name } of leaving) log(`${name} is offline: \`up\` cordons it, and leaves its machine unchanged`);
    for (const { name, beforeOffline } of returning) {
      const end = beforeOffline === "schedulable" ? "then uncordons it" : "keeps your own cordon";
      log(`${name} returns: \`up\` gives it the cluster's versions and its configuration, and ${end}`);
    }
    return [...leaving, ...returning].map(({ name }) => name);
  }

  /** Reports and returns the nodes that are outside the cluster, or run older versions than planned. */
  private async describeNodes(operations: EndOperations): Promise<string[]> {
    const { catchUp, rejoin, describeDrains } = operations;
    const absent = await this.describeAbsent(operations);
    const behind = (await catchUp.find(rejoin.seen)).map(({ name }) => name);
    if (behind.length > 0) await describeDrains(behind);
    return [...absent, ...behind];
  }

  /** Restarts VMs with pending changes, and returns their nodes. A preview only reports them. */
  private async finishVms({ gate, options, describeDrains }: EndOperations): Promise<string[]> {
    const vms = new VmControl(this.args.proxmox);
    const { facts, deployed } = this.args;
    const existing = onlineNodes(facts.nodes).filter(({ name }) => deployed.nodes.get(name)?.live);
    const pending = await findPendingVms(vms, existing, deployed, (node, reason) => {
      // An offline host has its own warning.
      if (!deployed.nodes.get(node)?.live?.isOffline)
        options.log(`cannot check whether \`up\` must restart the VM of ${node} for pending changes: ${reason}`);
    });
    for (const vm of pending) {
      const isDue = vm.isRestarted && !this.args.isPreview;
      if (isDue) await this.args.repairs.requireUpdate();
      options.log(
        describePending(vm, this.args.stack),
        vm.isRestarted ? { effects: ["drain", "reboot"], nodes: [vm.node] } : { reason: "postponed" },
      );
      if (isDue) await restartVm(gate, vms, vm.node, vm, { log: options.progress, cutsPower: false });
      else if (vm.isRestarted) await describeDrains([vm.node]);
    }
    return pending.flatMap(({ node, isRestarted }) => (isRestarted ? node : []));
  }

  /**
   * Re-enables the HA anti-affinity rule of the control plane VMs if a migration has left it disabled, and returns the
   * rule's nodes. A preview only reports them.
   */
  private async finishMoves({ options }: EndOperations): Promise<string[]> {
    const { name, nodes } = this.args.facts;
    const [rule, members] = [new ApartRule(this.args.proxmox.of(haHost(nodes)), name), keptApart(nodes)];
    if (members.length === 0) return [];
    const isSuspended = await observe(() => rule.isSuspended());
    // A failure only causes a warning, because the repairs of nodes follow and must not depend on this request.
    if (!isSuspended.isKnown)
      options.log(
        `cannot check that the rule that keeps the control plane nodes on different hosts is enabled: ${isSuspended.reason}`,
        { reason: "postponed" },
      );
    if (!isSuspended.isKnown || !isSuspended.value) return [];
    if (this.args.isPreview) {
      options.log("the rule that keeps the control plane nodes on different hosts is disabled: `up` enables it");
    } else {
      await this.args.repairs.requireUpdate();
      await rule.resume(members);
    }
    return members.map((node) => node.name);
  }

  /**
   * Removes the tag that `shutdown` has left on VMs that run again, and returns their nodes. A preview only reports
   * them.
   */
  private async removeOldMarks({ options }: EndOperations): Promise<string[]> {
    const { deployed, isPreview, repairs, lock, proxmox } = this.args;
    const vms = vmsWithOldMarks(deployed.nodes);
    if (vms.length === 0) return [];
    if (isPreview) {
      options.log(`${describeOldMarks(vms)}: \`up\` removes it`);
    } else {
      await repairs.requireUpdate();
      // Take the lock, so that no tag is removed that a `shutdown` in progress has just set.
      await lock.hold();
      const control = new VmControl(proxmox);
      // Only warn about a failure: Proxmox VE refuses the change during a backup, but the node works.
      const warn = (node: string, error: unknown) =>
        options.log(`cannot remove the tag of \`shutdown\` from ${node}: ${messageOf(error)}; run \`up\` again`);
      await Promise.all(vms.map((vm) => control.markShutdown(vm, false).catch((error) => warn(vm.node, error))));
    }
    return vms.map(({ node }) => node);
  }

  /** Removes the taint that an unfinished upgrade has left, and returns its nodes. A preview only reports them. */
  private async removeTaints({ rejoin, options: { cluster, log } }: EndOperations): Promise<string[]> {
    const names = rejoin.seen.flatMap(({ name, hasOutdatedTaint }) => (hasOutdatedTaint ? name : []));
    if (names.length === 0) return [];
    if (this.args.isPreview) {
      log(`an upgrade has left the taint ${outdatedTaint} on ${names.join(", ")}: \`up\` removes it`);
    } else {
      await this.args.repairs.requireUpdate();
      await this.args.lock.hold();
      await requireUntainted(await new LiveCluster(cluster).connect());
    }
    return names;
  }

  private async emptyDrives({ bootImages }: EndOperations): Promise<void> {
    const vms = await bootImages.findNeedless();
    if (vms.length > 0) await this.args.repairs.requireUpdate();
    await bootImages.eject(vms);
  }

  /** Reports the VMs from whose CD drives `up` ejects the boot image, and returns their nodes. */
  private async describeDrives({ bootImages, options }: EndOperations): Promise<string[]> {
    const vms = await whileAnswering(async () => bootImages.findNeedless());
    const names = vms?.map(({ node }) => node) ?? [];
    if (names.length > 0)
      options.log(`\`up\` ejects the boot image from the CD drive of ${names.join(", ")}; this needs no restart`);
    return names;
  }

  private async describeAbsent({ rejoin, options }: EndOperations): Promise<string[]> {
    const seen = await whileAnswering(() => observe(() => rejoin.preview()));
    // Previews often run without the tools or without access to the nodes, so only a timeout causes a warning.
    const found: Absence[] | undefined = seen && (seen.isKnown ? seen.value : []);
    const absent = found?.filter(({ node }) => !this.args.repairs.spared.has(node.name));
    if (!absent)
      options.log(uncheckedNodes, {
        verdict: unknown(uncheckedNodes),
        effects: ["unknown"],
        reason: "unchecked-nodes",
      });
    for (const absence of absent ?? [])
      options.log(describeAbsence(absence, options.cluster.name), meaningOfAbsence(absence, options.cluster.name));
    return [...new Set(absent?.map(({ node }) => node.name))];
  }
}
