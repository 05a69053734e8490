/** Waits until the nodes of a cluster are installed: control planes before the bootstrap, and all others after it. */
import { RunError } from "@pulumi/pulumi";
import { bestEffort } from "../../model/observation.ts";
import { etcdState } from "../clients/bootstrap-state.ts";
import { controlPlanesOf, type GateNode } from "../clients/cluster-nodes.ts";
import { Operation, type OperationOptions } from "../clients/operation.ts";
import type { Created } from "../health/absence.ts";
import { findMachine } from "../observed/find-machine.ts";
import { canBeReused, reinstall } from "../upgrade/reinstall.ts";
import { notAvailable } from "./bootstrap.ts";
import { type Awaited, type InstallationOptions, Installations } from "./installations.ts";
import type { VolumeCordon } from "./volume-cordon.ts";

interface ArrivalOptions extends InstallationOptions, Pick<OperationOptions, "cluster"> {
  created: Created;
  /** Called before the wait for nodes that an earlier run has configured. It throws to refuse that wait. */
  beforeRepair: (nodes: readonly string[]) => Promise<void>;
  /** @default no node is cordoned */
  volumeCordon?: Pick<VolumeCordon, "check">;
}

export class Arrival extends Operation<ArrivalOptions> {
  /** Whether {@link beforeBootstrap} has seen that no control plane has data, so that no node has a workload. */
  private isEmpty = false;

  /** Waits until Talos is installed on all control plane nodes. @throws Error if one is not ready in time */
  async beforeBootstrap(): Promise<void> {
    const { cluster, created } = this.options;
    const tools = await this.live.connect();
    const installations = new Installations(this.options, tools);
    // Watch the installation of workers that an earlier run has configured. Newly configured workers are left out:
    // before the bootstrap, their Talos API has no certificate.
    const workers = cluster.nodes.filter(({ name, role }) => role === "worker" && !created.configurations.has(name));
    // Skip workers with a `maintenanceAddress`. Pulumi can be about to send a changed configuration to that address,
    // which the machine would leave if it were configured here.
    const staying = workers.filter(({ maintenanceAddress }) => maintenanceAddress === undefined);
    // This only saves time: `afterBootstrap` watches these workers again, and reports their failures.
    await Promise.all(staying.map((node) => bestEffort(installations.follow({ node }))));
    const controlPlanes = controlPlanesOf(cluster.nodes);
    await Promise.all(controlPlanes.map((node) => this.options.firstBoots?.requireIfCreated(node)));
    const unready = async (): Promise<Awaited[]> => {
      const states = await Promise.all(controlPlanes.map((node) => etcdState(tools.talosctl, node)));
      // If an interrupted run has already bootstrapped etcd, silent nodes are only awaited while they install Talos.
      const exists = states.some(({ state }) => state === "has-cluster");
      this.isEmpty = states.every(({ state }) => state === "empty");
      return states.flatMap(({ node, state, reason }): Awaited[] =>
        state === "not-ready" ? [exists ? { node } : { node, reason }] : [],
      );
    };
    const requireReady = async (): Promise<void> => {
      const missing = await installations.wait(
        "waiting for Talos",
        unready,
        `${controlPlanes.length} control plane nodes`,
      );
      if (missing.length > 0) throw new Error(notAvailable(cluster.name, missing));
    };
    await requireReady();
    if (this.isEmpty && (await reinstall(controlPlanes, this.options, tools))) await requireReady();
  }

  /**
   * Upgrades new workers that have joined with the Talos that was already on their disks. Only does so if this run has
   * bootstrapped an empty cluster, which has no workloads to drain.
   */
  async reinstallWorkers(isNew: (node: string) => boolean): Promise<void> {
    const workers = this.options.cluster.nodes.filter(({ name, role }) => role === "worker" && isNew(name));
    if (this.isEmpty && workers.some(canBeReused)) await reinstall(workers, this.options, await this.live.connect());
  }

  /**
   * Waits until Kubernetes has the new nodes, and those whose installation an earlier run has begun.
   * @param absent nodes that Kubernetes may not have
   * @param isNew whether this run has applied a node's first configuration
   * @throws Error if one of them does not arrive in time
   */
  async afterBootstrap(absent: GateNode[], isNew: (node: string) => boolean): Promise<void> {
    const { cluster, created, beforeRepair, log } = this.options;
    if (absent.length === 0) return;
    const tools = await this.live.connect();
    const earlier = absent.filter(({ name }) => !created.configurations.has(name));
    const found = await Promise.all(earlier.map((node) => findMachine(node, tools)));
    const stageOf = (node: GateNode) => found[earlier.indexOf(node)]?.status.stage;
    // In an existing cluster, only wait for machines that are still installing or booting. A silent machine may be off,
    // and one that runs but is missing in Kubernetes has left the cluster.
    const unfinished = earlier.filter((node) => cluster.isNew || (stageOf(node) ?? "running") !== "running");
    for (const { name, address } of earlier.filter((node) => !unfinished.includes(node) && !stageOf(node))) {
      log(`${name} has not joined cluster ${cluster.name}, and does not answer at ${address}: check its console`);
    }
    if (unfinished.length > 0) await beforeRepair(unfinished.map(({ name }) => name));
    const awaited = [...absent.filter(({ name }) => isNew(name)), ...unfinished];
    if (awaited.length === 0) return;
    const unjoined = async (): Promise<Awaited[]> => {
      const seen = await tools.kubernetes.nodes();
      // Check each node's volumes as soon as it has joined, because it becomes ready for pods before the others
      // arrive.
      for (const node of seen.filter(({ name }) => awaited.some((each) => each.name === name)))
        await this.options.volumeCordon?.check(node, tools);
      // Only Kubernetes shows that a node has joined. Talos reports `running` before the kubelet has a certificate.
      const unknown = awaited.filter(({ name }) => !seen.some((node) => node.name === name));
      return unknown.map((node) => ({ node, reason: "it has not joined yet" }));
    };
    const installations = new Installations(this.options, tools);
    const missing = await installations.wait("waiting for new nodes", unjoined, `${awaited.length} nodes`);
    if (missing.length === 0) return;
    throw new RunError(
      `not all nodes have joined cluster ${cluster.name}:\n${missing.map((line) => `  ${line}`).join("\n")}\n` +
        "fix the cause, then run `up` again",
    );
  }
}
