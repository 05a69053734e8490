/** Empties a host for all clusters. */
import type { VmControl } from "../../machines/proxmox/vm-control.ts";
import type { Inventory } from "../../machines/proxmox/vm-inventory.ts";
import { type Control, Evacuation, type Step } from "./evacuation.ts";
import { type HostedCluster, placedNodes } from "./hosted-cluster.ts";
import { MigrationTargets } from "./migration-target.ts";

export interface OtherGuest {
  vmId: number;
  name: string;
  host: string;
}

export interface MaintenancePlan {
  steps: Step[];
  /** Running guests of the host that are not nodes of these clusters, and are not changed. */
  others: OtherGuest[];
  /** Why the plan must not run. */
  problems: string[];
  run: (control: Control) => Promise<void>;
}

/** Plans the maintenance of a host, and changes nothing. @param migrates whether VMs may migrate */
export async function planMaintenance(
  host: string,
  clusters: readonly HostedCluster[],
  vms: VmControl,
  migrates = true,
): Promise<MaintenancePlan> {
  const inventory = await vms.inventory();
  requireOnline(host, inventory);
  const targets = migrates ? new MigrationTargets(vms, inventory) : undefined;
  const evacuations = clusters.map((cluster) => new Evacuation(cluster, host));
  const plans = [];
  for (const evacuation of evacuations) plans.push(await evacuation.plan(inventory, targets));
  const problems = plans.flatMap((plan) => plan.problems);
  return {
    steps: plans.flatMap(({ steps }) => steps),
    others: otherGuests(clusters, inventory).filter((guest) => guest.host === host),
    problems,
    async run(control) {
      if (problems.length > 0) throw new Error(problems.join("; "));
      for (const evacuation of evacuations) await evacuation.run(control);
      const now = await vms.inventory();
      // Another run or the manager for high availability can have added a VM in the meantime.
      for (const { node, vm } of clusters.flatMap((cluster) => placedNodes(cluster, now))) {
        if (vm.host === host && (await vms.isRunning(vm))) throw new Error(`${node.name} now runs on ${host}`);
      }
    },
  };
}

/** Returns the running guests that are not nodes of the clusters. */
export function otherGuests(clusters: readonly HostedCluster[], inventory: Inventory): OtherGuest[] {
  const own = new Set(clusters.flatMap((cluster) => placedNodes(cluster, inventory).map(({ vm }) => vm.vmId)));
  return inventory.guests
    .filter(({ vmId, status }) => !own.has(vmId) && status !== "stopped")
    .map(({ vmId, name = "", host }) => ({ vmId, name, host }));
}

export function requireOnline(host: string, { hosts }: Inventory): void {
  const { status } = hosts.find(({ name }) => name === host) ?? {};
  if (status === undefined) throw new Error(`Proxmox VE has no host ${host}`);
  if (status === "offline") throw new Error(`host ${host} is offline`);
}
