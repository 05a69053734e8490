/**
 * The objects from which Cluster API's provider for Proxmox VE knows its VMs, and what a client can do with them while a
 * cluster is paused: remove a machine without its controllers, and add one for a VM that exists.
 * Source: github.com/kubernetes-sigs/cluster-api, v1.12.10: util/paused, internal/controllers/machine (the finalizer);
 * github.com/ionos-cloud/cluster-api-provider-proxmox, v0.9.0: internal/service/vmservice/find.go and vm.go.
 */
import { isDeepStrictEqual } from "node:util";
import type { KubernetesObject } from "../../talos/interface.ts";
import type { Context, MachineGroup } from "./context.ts";
import { inNamespace, isControlPlane, machineSpecOf } from "./machines.ts";

const machineType = "machines.cluster.x-k8s.io";
const vmType = "proxmoxmachines.infrastructure.cluster.x-k8s.io";
const apiVersion = "infrastructure.cluster.x-k8s.io/v1alpha2";

/** In a pause, only the API server acts: it removes deleted objects that have no finalizer. */
export function passPause({ api, state }: Context, namespace: string): void {
  for (const object of inNamespace(api, machineType, namespace)) {
    const { name, deletionTimestamp, finalizers } = object.metadata;
    if (deletionTimestamp === undefined || finalizers !== undefined) continue;
    api.release(object);
    delete state.machines[name];
  }
}

/** Takes over the Machines whose ProxmoxMachine has the ID of a VM. Like the provider, it trusts that ID. */
export function adoptMachines(context: Context, namespace: string, groups: readonly MachineGroup[]): void {
  const { api, state, world, hypervisors } = context;
  const named = (type: string, name: unknown) =>
    inNamespace(api, type, namespace).find((each) => each.metadata.name === name);
  for (const machine of inNamespace(api, machineType, namespace)) {
    const { name, ownerReferences = [] } = machine.metadata;
    const vm = state.machines[name] ? undefined : named(vmType, machine.spec.infrastructureRef?.name);
    if (vm?.spec.virtualMachineID === undefined) continue;
    const [owner] = ownerReferences as { kind: string; name: string }[];
    const set = named("machinesets.cluster.x-k8s.io", owner?.name);
    const group = groups.find((each) =>
      isControlPlane(each)
        ? owner?.kind === "TalosControlPlane"
        : set?.metadata.labels?.["cluster.x-k8s.io/deployment-name"] === each.object.metadata.name,
    );
    const { address } = named("ipaddresses.ipam.cluster.x-k8s.io", `${name}-net0-00-inet`)?.spec ?? {};
    if (!group || !address) continue;
    const id = String(vm.spec.virtualMachineID);
    const talos = hypervisors.find(({ clusterKind }) => clusterKind === "ProxmoxCluster")?.connect?.(id, address)?.key;
    const config = named("talosconfigs.bootstrap.cluster.x-k8s.io", machine.spec.bootstrap?.configRef?.name);
    const { template, controlPlaneConfig } = group.object.spec;
    const isCurrent = set
      ? isDeepStrictEqual(set.spec.template.spec, template.spec)
      : machine.spec.version === group.version &&
        vm.metadata.annotations?.["cluster.x-k8s.io/cloned-from-name"] === group.template?.metadata.name &&
        isDeepStrictEqual(config?.spec, controlPlaneConfig.controlplane);
    state.machines[name] = {
      ...{ owner: group.owner, cluster: group.cluster, revision: isCurrent ? group.revision : "earlier" },
      ...{ createdMs: world.clock.nowMs, vm: { hypervisor: "ProxmoxCluster", id, sinceMs: 0 }, address, talos },
    };
    world.record("machine.adopt", name, { cluster: group.cluster });
  }
}

/** Keeps a ProxmoxMachine for each machine with an address, and the finalizer of each Machine. */
export function showProviderObjects(
  { api, state, hypervisors }: Context,
  namespace: string,
  groups: readonly MachineGroup[],
): void {
  for (const { metadata, spec } of inNamespace(api, machineType, namespace)) {
    const { name } = metadata;
    metadata.finalizers ??= ["machine.cluster.x-k8s.io"];
    const { vm, address, owner } = state.machines[name] ?? {};
    const template = groups.find((group) => group.owner === owner)?.template;
    if (vm?.hypervisor !== "ProxmoxCluster" || !template || !address) continue;
    const labels = { "cluster.x-k8s.io/cluster-name": spec.clusterName };
    const object: KubernetesObject =
      api.get(apiVersion, "ProxmoxMachine", name, namespace) ??
      api.create({
        apiVersion,
        kind: "ProxmoxMachine",
        metadata: { name, namespace, labels },
        spec: machineSpecOf(template),
      });
    object.spec = { ...object.spec, virtualMachineID: Number(vm.id) };
    const host = hypervisors.find(({ clusterKind }) => clusterKind === vm.hypervisor)?.hostOf?.(vm.id);
    const proxmoxNode = (!metadata.deletionTimestamp && host) || object.status?.proxmoxNode;
    api.setStatus(object, { ...(proxmoxNode && { proxmoxNode }), addresses: [{ type: "InternalIP", address }] });
  }
  for (const object of inNamespace(api, vmType, namespace)) {
    if (object.spec.virtualMachineID !== undefined && !state.machines[object.metadata.name]) api.release(object);
  }
}
