/**
 * The VMs that a management cluster has created with Cluster API. No state lists them, so they are found by their IDs and
 * tags. The provider follows a VM that migrates, and never starts one again. Cluster API replaces a worker that stays off.
 * Source: github.com/ionos-cloud/cluster-api-provider-proxmox, v0.9.0: find.go, power.go and ip.go (the tag with the
 * address) in internal/service/vmservice.
 */

import { orrery } from "../../../config/command-name.ts";
import { managementIdOf } from "../../../model/reserved-vm-ids.ts";
import type { IdentifiedVms } from "../../../proxmox/vms/vm-ownership.ts";
import type { Control, Step } from "../../hosts/operations/evacuation.ts";
import { type HostedCluster, inventoryFor, placedNodes } from "../../hosts/operations/hosted-cluster.ts";
import type { ManagedMachine } from "../../hosts/operations/managed-machines.ts";
import type { MigrationTargets } from "../../hosts/operations/migration-target.ts";
import { explainRefusal } from "../../hosts/operations/vm-privileges.ts";
import { downstreamRoleOf } from "./vm-roles.ts";

export function downstreamMachines(hosted: HostedCluster, inventory: IdentifiedVms): ManagedMachine[] {
  const { management } = hosted;
  if (!management) return [];
  const own = placedNodes(hosted, inventory).map(({ vm }) => vm);
  return inventory.guests.flatMap((vm) => {
    const role = downstreamRoleOf(vm);
    if (!role || managementIdOf(vm.vmId) !== management.id || own.includes(vm)) return [];
    const { name = `VM ${vm.vmId}`, vmId, tags } = vm;
    const cluster = tags.filter((tag) => name.startsWith(`${tag}-`)).sort((a, b) => b.length - a.length)[0] ?? "";
    const address = tags.flatMap((tag) => /^ip_net0_(.+)/.exec(tag)?.[1] ?? [])[0] ?? "";
    return { cluster, vm, node: { name, role, address, vmId, host: vm.host, hosts: management.hosts } };
  });
}

/** Migrates downstream machines off a host, and back. None is shut down, because Cluster API would replace it. */
export class DownstreamMoves {
  private readonly hosted: HostedCluster;
  private readonly host: string;
  private readonly steps: (Step & { target: string })[] = [];

  constructor(hosted: HostedCluster, host: string) {
    this.hosted = hosted;
    this.host = host;
  }

  /** Changes nothing. @param targets undefined if no VM may migrate */
  async plan(inventory: IdentifiedVms, targets?: MigrationTargets): Promise<{ steps: Step[]; problems: string[] }> {
    const { vms, cluster: management } = this.hosted;
    const all = downstreamMachines(this.hosted, inventory);
    const problems: string[] = [];
    for (const each of all.filter(({ vm }) => vm.host === this.host)) {
      const { cluster, node, vm } = each;
      if (vm.maintainedHost && vm.maintainedHost !== this.host) {
        const resume = orrery(`resume ${vm.maintainedHost}`);
        problems.push(`${node.name} is there because ${vm.maintainedHost} is in maintenance; run \`${resume}\` first`);
      } else if (vm.lock) {
        problems.push(`the VM of ${node.name} is locked (${vm.lock}); wait until that task has ended`);
      } else if (await vms.isRunning(vm)) {
        const avoided = all
          .filter((other) => other.cluster === cluster && other.node.role === node.role)
          .map((other) => this.steps.find(({ vmId }) => vmId === other.vm.vmId)?.target ?? other.vm.host);
        const chosen = await targets?.choose(each, avoided).catch((error: unknown) => {
          throw new Error(explainRefusal(error));
        });
        if (chosen?.target) this.steps.push({ cluster, node: node.name, vmId: vm.vmId, target: chosen.target });
        else {
          const outage = `to accept an outage, run \`${orrery(`shutdown ${management.name}`)}\` first`;
          const reason = chosen?.reason ?? "migration is disabled";
          problems.push(`${node.name} of the downstream cluster ${cluster} cannot migrate (${reason}); ${outage}`);
        }
      }
    }
    return { steps: this.steps, problems };
  }

  async leave({ signal, done }: Control): Promise<void> {
    const { vms, log } = this.hosted;
    for (const step of this.steps) {
      signal.throwIfAborted();
      const vm = await vms.locate({ vmId: step.vmId, host: this.host });
      if (vm.host === this.host) {
        log(`migrating ${step.node} to ${step.target}`);
        await vms.markMaintenance(vm, this.host, false);
        await vms.migrate(vm, step.target);
      }
      done(step);
    }
  }

  async return(signal: AbortSignal, done: (node: string) => void): Promise<void> {
    const { vms, log, management } = this.hosted;
    if (!management) return;
    const all = downstreamMachines(this.hosted, await inventoryFor([this.hosted], vms));
    for (const { node, vm } of all.filter((each) => each.vm.maintainedHost === this.host)) {
      signal.throwIfAborted();
      if (vm.host !== this.host) {
        log(`migrating ${node.name} back to ${this.host}`);
        await vms.migrate(vm, this.host);
      }
      await vms.unmarkMaintenance(await vms.locate(vm));
      done(node.name);
    }
  }
}
