import { observe } from "../../../model/observation.ts";
import { controlPlanesOf, type GateNode } from "../../../operations/clients/cluster-nodes.ts";
import { Operation, type OperationOptions } from "../../../operations/clients/operation.ts";
import { Gate } from "../../../operations/gate/gate.ts";
import { restartVm } from "../../../operations/gate/pending-vms.ts";
import { ClusterLock } from "../../../operations/guards/cluster-lock.ts";
import { pairProblem } from "../../../operations/health/health.ts";
import { holderLast, vipHolder } from "../../../operations/health/vip.ts";
import type { VmAddress, VmControl } from "../../../proxmox/vms/vm-control.ts";

interface RebootOptions extends Omit<OperationOptions, "machineConfiguration"> {
  endpoint: string;
  /** Command that tries again after a failure, for messages. */
  retry: string;
  /** Restarts the VMs of the nodes that have one, and boots other machines through their firmware. @default kexec */
  restarts?: { vms: VmControl; vmOf: (node: string) => VmAddress | undefined };
}

/** Reboots nodes on request, outside of an `up`. */
export class Reboot extends Operation<RebootOptions> {
  private readonly gate = new Gate(this.options);

  /**
   * Reboots nodes for the command `reboot`, while no other run changes the cluster.
   * @param each is called before and after each reboot. @default nothing
   */
  static onRequest(
    options: Omit<RebootOptions, "retry" | "lock">,
    names: readonly string[],
    each?: Record<"before" | "after", (node: string) => void>,
  ): Promise<void> {
    const lock = new ClusterLock({ ...options, command: "reboot" });
    const reboot = new Reboot({ ...options, lock, retry: "reboot" });
    return lock.use(async () => {
      for (const node of await reboot.order(names)) {
        each?.before(node);
        await reboot.run(node);
        each?.after(node);
      }
    });
  }

  /**
   * Returns the nodes in the order of their reboots: one that an interrupted run has left cordoned, control planes with
   * the holder of the VIP last, then workers.
   * @throws Error if another run is changing a node, or if a reboot would start another system
   */
  async order(names: readonly string[]): Promise<string[]> {
    const { cluster, endpoint, log } = this.options;
    const { talosctl, kubernetes } = await this.live.connect();
    const controlPlanes = controlPlanesOf(cluster.nodes);
    const reading = observe(() => kubernetes.nodes());
    const [listed, holder] = await Promise.all([reading, vipHolder(controlPlanes, endpoint, talosctl)]);
    // A reboot can be the repair of the Kubernetes API, so the gate decides whether it is allowed.
    if (!listed.isKnown) log(`warning: cannot check for another run or an interrupted upgrade: ${listed.reason}`);
    const seen = listed.isKnown ? listed.value : [];
    const busy = seen.find(({ name, cordonedByRun }) => cordonedByRun && !names.includes(name));
    if (busy) {
      throw new Error(
        `no node of cluster ${cluster.name} was rebooted, because another run has cordoned ${busy.name}; ` +
          "wait for that run, or repeat it if it was interrupted",
      );
    }
    const written = seen.find(({ name, pending }) => pending?.system && names.includes(name));
    if (written) {
      throw new Error(
        `no node of cluster ${cluster.name} was rebooted, because ${written.name} would start the system of an ` +
          "interrupted upgrade; run `up` to finish the upgrade",
      );
    }
    const named = controlPlanes.find(({ name }) => names.includes(name));
    if (named && controlPlanes.length === 2 && (await pairProblem(cluster.nodes, named.name, talosctl))) {
      throw new Error(
        `no node of cluster ${cluster.name} was rebooted, because etcd has two members, and would lose its quorum ` +
          `without ${named.name}; name only workers, or first add or remove a control plane with \`up\``,
      );
    }
    const isLeft = ({ name }: GateNode) => seen.some((node) => node.name === name && node.cordonedByRun);
    const all = [...cluster.nodes.filter(isLeft), ...holderLast(controlPlanes, holder), ...cluster.nodes];
    return [...new Set(all.map(({ name }) => name))].filter((name) => names.includes(name));
  }

  /** Drains, reboots and uncordons a node. @throws Error if the gate refuses it, or it does not become healthy */
  run(name: string): Promise<void> {
    const { restarts } = this.options;
    const vm = restarts?.vmOf(name);
    return restarts && vm
      ? restartVm(this.gate, restarts.vms, name, vm, { log: this.options.progress, cutsPower: true })
      : this.gate.reboot(name, { viaFirmware: restarts !== undefined });
  }
}
