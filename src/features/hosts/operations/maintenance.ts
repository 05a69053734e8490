/** Empties a host for all clusters. */

import { aboutStack } from "../../../config/hint-context.ts";
import type { VmControl } from "../../../proxmox/vms/vm-control.ts";
import type { Inventory } from "../../../proxmox/vms/vm-inventory.ts";
import type { IdentifiedVms } from "../../../proxmox/vms/vm-ownership.ts";
import { type Control, Evacuation, type Step } from "./evacuation.ts";
import type { HostedCluster } from "./hosted-cluster.ts";
import { inventoryFor } from "./hosted-cluster.ts";
import { managedMachines } from "./managed-machines.ts";
import { MigrationTargets } from "./migration-target.ts";
import { accountedVms, describeStray, runningStrays } from "./stray-vms.ts";

export interface OtherGuest {
  vmId: number;
  name: string;
  host: string;
}

interface MaintenancePlan {
  steps: Step[];
  /** Running guests of the host that are not nodes of these clusters, and are not changed. */
  others: OtherGuest[];
  /** Why the plan must not run. */
  problems: string[];
  /** Running VMs of Orrery that these clusters lack. The plan runs and then fails, so that two sites can take turns. */
  strays: string[];
  run: (control: Control) => Promise<void>;
}

/** Plans the maintenance of a host, and changes nothing. @param migrates whether VMs may migrate */
export async function planMaintenance(
  host: string,
  clusters: readonly HostedCluster[],
  vms: VmControl,
  migrates = true,
): Promise<MaintenancePlan> {
  const inventory = await inventoryFor(clusters, vms);
  requireOnline(host, inventory);
  const targets = migrates ? new MigrationTargets(vms, inventory) : undefined;
  const evacuations = clusters.map((each) => ({ cluster: each.cluster, evacuation: new Evacuation(each, host) }));
  const plans = [];
  for (const { cluster, evacuation } of evacuations) {
    plans.push(await aboutStack(cluster, () => evacuation.plan(inventory, targets)));
  }
  const moves = clusters.flatMap((cluster) => managedMachines().map((each) => each.moves(cluster, host)));
  for (const move of moves) plans.push(await move.plan(inventory, targets));
  const ways = "run `maintain` in its site, or migrate or stop it yourself";
  const straysIn = async (seen: IdentifiedVms) =>
    (await runningStrays(clusters, seen, vms, host)).map((stray) => `${describeStray(stray)}; ${ways}`);
  const problems = plans.flatMap((plan) => plan.problems);
  return {
    steps: plans.flatMap(({ steps }) => steps),
    others: otherGuests(clusters, inventory).filter((guest) => guest.host === host),
    problems,
    strays: await straysIn(inventory),
    async run(control) {
      if (problems.length > 0) throw new Error(problems.join("; "));
      for (const move of moves) await move.leave(control);
      for (const { cluster, evacuation } of evacuations) await aboutStack(cluster, () => evacuation.run(control));
      const now = await inventoryFor(clusters, vms);
      // Another run or the manager for high availability can have added a VM in the meantime.
      for (const { node, vm } of accountedVms(clusters, now)) {
        if (vm.host !== host) continue;
        if (await vms.isRunning(vm)) throw new Error(`${node.name} now runs on ${host}`);
        // Otherwise a reboot of the host would start it, and so would `power-on`.
        if (vm.isShutDown && !vm.maintainedHost) await vms.markMaintenance(vm, host, true);
      }
      const strays = await straysIn(now);
      if (strays.length > 0) throw new Error(strays.join("\n"));
    },
  };
}

/** Returns the running guests that are not nodes of the clusters. */
export function otherGuests(clusters: readonly HostedCluster[], inventory: IdentifiedVms): OtherGuest[] {
  const own = new Set(accountedVms(clusters, inventory).map(({ vm }) => vm));
  return inventory.guests
    .filter((guest) => !own.has(guest) && guest.status !== "stopped")
    .map(({ vmId, name = "", host }) => ({ vmId, name, host }));
}

export function requireOnline(host: string, { hosts }: Inventory): void {
  const { status, problem } = hosts.find(({ name }) => name === host) ?? {};
  if (status === undefined) throw new Error(`Proxmox VE has no host ${host}`);
  if (status === "offline") throw new Error(`host ${host} is offline${problem ? `: ${problem}` : ""}`);
}
