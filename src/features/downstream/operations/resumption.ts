/** Ends the pause of downstream clusters, once their machines match their VMs. */
import { orrery } from "../../../config/command-name.ts";
import type { KubernetesObject } from "../../../model/facts.ts";
import { messageOf } from "../../../model/message.ts";
import type { Management } from "../../../operations/managed/downstream-cluster.ts";
import { readDownstreamCluster } from "../../../operations/managed/downstream-cluster.ts";
import { machinesOf } from "../../../operations/managed/machines.ts";
import type { Client } from "../../../proxmox/group-access.ts";
import { requireWithin } from "../../../util/wait.ts";
import { Adoption } from "./adoption.ts";
import { type ClusterObject, describePause, pauseOf, readClusters, setPause } from "./pause.ts";
import { readDownstreamNodes } from "./quick-access.ts";
import { describeMismatch, isControlPlane, matchVms, type VmMatch } from "./vm-match.ts";

interface ResumptionOptions {
  /** Of the management cluster. */
  stack: string;
  management: Management;
  proxmox: () => Promise<Client>;
  /** Objects that the last `up` has applied. */
  deployed: readonly KubernetesObject[];
  /** Time for the webhooks of Cluster API to start. */
  timeoutSeconds: number;
  log: (message: string) => void;
}

export interface Resumed {
  wasPaused: boolean;
  /** Machines that had no VM. */
  forgotten: string[];
  /** VMs that had no machine. */
  adopted: string[];
}

export function isOnProxmox(cluster: ClusterObject | undefined): boolean {
  return cluster?.spec.infrastructureRef?.kind === "ProxmoxCluster";
}

export class Resumption {
  private readonly options: ResumptionOptions;

  constructor(options: ResumptionOptions) {
    this.options = options;
  }

  /**
   * Resumes the clusters of a restored management cluster that need no decision. Returns those that stay paused.
   * @param expected clusters of the last `up`
   */
  async afterRestore(expected: readonly string[]): Promise<string[]> {
    const { stack, management, log } = this.options;
    const paused: string[] = [];
    const clusters = await readClusters(management.kubectl);
    for (const name of expected.filter((each) => !clusters.has(each))) {
      log(
        `warning: etcd does not have the downstream cluster ${name}; \`up\` only creates it again if its VMs no longer exist`,
      );
    }
    for (const [name, object] of clusters) {
      const cause = pauseOf(object);
      const reason = await this.mismatchOf(name, object).catch(
        (error: unknown) => `cannot compare its machines with its VMs: ${messageOf(error)}`,
      );
      if (reason === undefined && cause !== "management-restore") continue;
      // The snapshot can have had no room for the pause.
      const wanted = reason === undefined ? undefined : "management-restore";
      const failure = cause === wanted ? undefined : await this.setPause(name, wanted).catch(messageOf);
      if (!reason && !failure) continue;
      if (failure && !cause) throw new Error(`cannot pause the downstream cluster ${name} (${reason}): ${failure}`);
      log(`warning: downstream cluster ${name}: ${reason ?? failure}`);
      log(`warning: ${describePause(stack, name, "management-restore")}`);
      paused.push(name);
    }
    return paused;
  }

  /** Ends any pause. @throws Error before the first change if the VMs are unknown, or Cluster API would delete one */
  async resume(name: string): Promise<Resumed> {
    const { management, proxmox, log } = this.options;
    const object = (await readClusters(management.kubectl)).get(name);
    const cause = pauseOf(object);
    if (!cause) return { wasPaused: false, forgotten: [], adopted: [] };
    let changes: Omit<Resumed, "wasPaused"> = { forgotten: [], adopted: [] };
    if (isOnProxmox(object) && cause !== "reboot") {
      changes = await this.adopt(name, await matchVms(management.kubectl, name, await proxmox()));
    } else if (cause === "management-restore") {
      log(
        `warning: Cluster API does not manage VMs of ${name} that are newer than the snapshot; delete them once it has replaced them`,
      );
    }
    await this.setPause(name, undefined);
    return { wasPaused: true, ...changes };
  }

  private async mismatchOf(name: string, object: ClusterObject): Promise<string | undefined> {
    const { management, proxmox } = this.options;
    if (!isOnProxmox(object)) {
      const nodes = await readDownstreamNodes(await readDownstreamCluster(management, name));
      const known = (await machinesOf(management.kubectl, name)).map(({ node }) => node);
      const isSame = nodes.length === known.length && nodes.every((node) => known.includes(node.name));
      return isSame ? undefined : "its machines differ from its nodes";
    }
    const match = await matchVms(management.kubectl, name, await proxmox());
    // Without any VM, there is nothing to protect.
    if (match.matched.length + match.unknown.length > 0 || pauseOf(object) !== "management-restore")
      return describeMismatch(match);
    await requireWithin(this.options.timeoutSeconds, async () => void (await this.adopt(name, match)));
    return undefined;
  }

  private async adopt(name: string, match: VmMatch): Promise<Omit<Resumed, "wasPaused">> {
    const { stack, management, deployed, log } = this.options;
    const complete = match.unknown.filter(({ setup }) => setup);
    const off = complete.filter(({ isRunning }) => !isRunning).map((vm) => vm.name);
    if (off.length > 0) {
      throw new Error(
        `${name} stays paused, because Cluster API can replace VMs that are off; start or delete ${off.join(", ")}, and run this command again`,
      );
    }
    await new Adoption(
      management.kubectl,
      name,
      deployed.filter(({ metadata }) => metadata.namespace === name),
    ).run(match);
    for (const vm of match.unknown.filter(({ setup }) => !setup)) {
      log(`warning: the VM ${vm.name} (${vm.vmId}) was never finished, and has no machine; delete it in Proxmox VE`);
    }
    if (!match.matched.some(isControlPlane) && !complete.some(({ setup }) => setup?.controlPlane)) {
      log(
        `warning: ${name} has lost its control plane nodes; to start etcd on the new ones, run ${orrery(`restore ${stack}/${name} --from <snapshot>`)}`,
      );
    }
    return { forgotten: match.stale.map(({ metadata }) => metadata.name), adopted: complete.map((vm) => vm.name) };
  }

  private async setPause(name: string, cause: "management-restore" | undefined): Promise<undefined> {
    const { management, timeoutSeconds } = this.options;
    await requireWithin(timeoutSeconds, () => setPause(management.kubectl, name, cause));
  }
}
