/** The VMs of a cluster on Proxmox VE. Bare-metal machines exist already. */
import type * as pulumi from "@pulumi/pulumi";
import { types } from "../../src/model/resource-types.ts";
import { resourceHook } from "../../src/operations/hooks/hooks.ts";
import { parkVms, protectVms } from "../../src/proxmox/proxmox.ts";
import { createVm } from "../../src/proxmox/vms/vm.ts";
import { withShortTraces } from "../../src/util/short-traces.ts";
import { type ClusterContext, nodesWith } from "./args.ts";
import type { NodeLifecycle } from "./node-lifecycle.ts";

interface Machines {
  /** By the names of their nodes. */
  vms: Map<string, pulumi.Resource>;
  /** Proxmox VE's high availability rules for these VMs. */
  haRules: pulumi.Resource[];
}

/**
 * Creates a VM for each node that isn't bare metal.
 * @param forms the version of each node's configuration patches. Only used to wait: once they resolve, the outputs of
 * `TalosCluster` can be stored
 */
export function createMachines(
  cluster: ClusterContext,
  secrets: pulumi.Resource,
  { hooks, machineGuard }: NodeLifecycle,
  forms: ReadonlyMap<string, unknown>,
): Machines {
  const { parent, facts } = cluster;
  // VMs wait for the secrets, so a state without secrets has no VMs. Any that exist then belong to another state.
  const common = { parent, dependsOn: [...cluster.network, secrets] };
  const beforeCreate = [...afterRecords(cluster, forms), ...(hooks.machine?.beforeCreate ?? [])];
  // A replacement has the same VM ID, so it must delete the old VM first. `machineGuard` refuses that deletion, which
  // also stops the replacement.
  const guarded = {
    deleteBeforeReplace: true,
    hooks: { ...hooks.machine, beforeCreate, beforeDelete: [machineGuard.hook] },
  };
  const vms = new Map<string, pulumi.Resource>();
  for (const node of nodesWith(types.vm, cluster).filter(({ metal }) => !metal)) {
    const vm = withShortTraces(() => createVm(node, cluster, { ...common, ...guarded }));
    vm.urn.apply(() => machineGuard.registered.add(node.name));
    vms.set(node.name, vm);
  }

  // The VM of a removed node stays while its host is down. It can boot and rejoin the cluster, so the hooks must remove
  // the node again before the VM is deleted.
  const beforeDelete = [machineGuard.hook, ...(hooks.configuration.beforeDelete ?? [])];
  parkVms(cluster, { ...common, hooks: { beforeDelete } });

  const haRules = protectVms(
    { ...cluster, facts: { ...facts, nodes: nodesWith(types.haResource, cluster) } },
    vms,
    parent,
  );
  return { vms, haRules };
}

/**
 * Delays the creation of a VM that replaces a lost VM until `TalosCluster` has stored in its outputs that a replacement
 * is expected. Otherwise, after a killed run, the next run would mistake the new VM for a clone.
 */
function afterRecords({ name, deployed }: ClusterContext, forms: ReadonlyMap<string, unknown>): pulumi.ResourceHook[] {
  if (!Object.values(deployed.vmRecords?.vms ?? {}).some(({ mayBeReplaced }) => mayBeReplaced)) return [];
  return [resourceHook(`${name}-records-stored`, async () => void (await Promise.all(forms.values())))];
}
