/** Machines of Cluster API: VMs that become nodes, and are deleted when they are no longer needed. */

import { messageOf } from "../../../model/message.ts";
import { sha256 } from "../../../util/checksums.ts";
import type { KubernetesObject } from "../../talos/interface.ts";
import type { ClusterApi } from "../api.ts";
import { isInitialized } from "../cluster-dns.ts";
import { hasMachineLoop } from "../downstream/services.ts";
import type { MachineState } from "../state.ts";
import { networkRuns } from "../workloads.ts";
import type { Context, MachineGroup } from "./context.ts";
import { bundleOf } from "./credentials.ts";
import { auditEtcd, misnamesMembers } from "./etcd.ts";
import { clusterKeyOf, clusterNameOf, reports, startTalos, userDataOf } from "./talos-machines.ts";

const durationMs = { clone: 40_000, start: 90_000, remove: 20_000 };

/** Returns the machines of a group, oldest first. */
export function machinesOf({ state }: Context, owner: string): [string, MachineState][] {
  return Object.entries(state.machines).filter(([, machine]) => machine.owner === owner);
}

/** Leaves out the machines that have lost a label of their group. */
export function selectedBy(context: Context, { owner, labels, object }: MachineGroup): [string, MachineState][] {
  return machinesOf(context, owner).filter(([name]) => {
    const machine = context.api.get("cluster.x-k8s.io/v1beta2", "Machine", name, object.metadata.namespace);
    return !machine || Object.keys(labels).every((key) => key in (machine.metadata.labels ?? {}));
  });
}

/**
 * Scales a group of machines and updates their revision. Replaces one machine at a time: the old one is deleted after
 * the new one has become a node. Machines count until they are deleted.
 * @param canCreate whether new machines can be created now
 */
export function scale(context: Context, group: MachineGroup, canCreate: boolean): void {
  const { replicas } = group;
  const machines = selectedBy(context, group);
  if (machines.every(([, machine]) => phaseOf(context, machine) === "Running")) auditEtcd(context.world, machines);
  const present = machines.filter(([, { deletingSinceMs }]) => deletingSinceMs === undefined);
  const current = present.filter(([, machine]) => !isOutdated(group, machine));
  const old = present.filter(([, machine]) => isOutdated(group, machine));
  const surge = old.length > 0 ? 1 : 0;
  if (machines.length < replicas + surge && current.length < replicas) {
    if (canCreate) create(context, group);
    return;
  }
  if (present.length <= replicas) return;
  // Deletes machines of an old revision first, and only when the new ones can replace them.
  const mustRun = isControlPlane(group) ? machines : old.length > 0 ? current : [];
  if (!mustRun.every(([, machine]) => isHealthy(context, machine))) return;
  const isChosen = ([name]: [string, MachineState]): boolean => {
    const object = context.api.get("cluster.x-k8s.io/v1beta2", "Machine", name, group.object.metadata.namespace);
    return object?.metadata.annotations?.["cluster.x-k8s.io/delete-machine"] !== undefined;
  };
  const toDelete = old[0] ?? current.find(isChosen) ?? current.at(isControlPlane(group) ? 0 : -1);
  if (!toDelete) return;
  const [name, { talos }] = toDelete;
  if (isControlPlane(group)) context.world.record("machine.scale-down", name);
  // The provider deletes the machine even if this fails.
  if (talos && isControlPlane(group)) context.guests?.leave(talos);
  remove(context, name);
}

/** With `OnDelete`, the provider of control planes treats all machines as current. */
export function isOutdated({ object, revision }: MachineGroup, machine: MachineState): boolean {
  return machine.revision !== revision && object.spec.rolloutStrategy?.type !== "OnDelete";
}

/** etcd must be healthy on all control planes before one of them is removed. */
export function isControlPlane({ object }: MachineGroup): boolean {
  return object.kind === "TalosControlPlane";
}

function create({ world, state }: Context, { object, owner, cluster, revision }: MachineGroup): void {
  state.made += 1;
  const suffix = sha256(`${owner}${state.made}`).slice(0, 5);
  const name = `${object.metadata.name}-${suffix}`;
  state.machines[name] = { owner, cluster, revision, createdMs: world.clock.nowMs };
  if (misnamesMembers(object)) state.machines[name].member = "misnamed";
  world.record("machine.create", name, { cluster, revision });
}

/**
 * Moves a machine to its next phase: the VM is created, starts, becomes a node, and is deleted.
 * @param group of the machine, if its VM can be created now
 */
export function advance(context: Context, name: string, machine: MachineState, group?: MachineGroup): void {
  const { world } = context;
  const now = world.clock.nowMs;
  if (machine.deletingSinceMs !== undefined) {
    if (now - machine.deletingSinceMs >= durationMs.remove) forget(context, name, machine);
    return;
  }
  if (!machine.vm) {
    if (group && !machine.hasFailed && now - machine.createdMs >= durationMs.clone)
      createVm(context, name, machine, group);
    return;
  }
  // A stored lab can have VMs without Talos.
  if (!machine.talos && group && vmRuns(context, machine)) createVm(context, name, machine, group);
  if (machine.talos && !machine.hasJoined && reports(context, machine)) {
    machine.hasJoined = true;
    world.touch();
  }
  if (machine.vm.isUnconfigured && hasMachineLoop(context.api, clusterNameOf(machine), "JOB")) {
    machine.vm = { hypervisor: machine.vm.hypervisor, id: machine.vm.id, sinceMs: now };
    world.record("machine.configure", name);
  }
  // Without the cluster's API, nothing is known about its nodes.
  const isUnknown = machine.talos && !context.clusterMachines.hasApi(clusterKeyOf(context, machine));
  const ready = isUnknown || phaseOf(context, machine) !== "Running" || isReady(context, machine);
  const unreadySinceMs = ready ? undefined : (machine.unreadySinceMs ?? now);
  if (unreadySinceMs !== machine.unreadySinceMs) world.touch();
  machine.unreadySinceMs = unreadySinceMs;
}

export function remove({ world, state }: Context, name: string): void {
  const machine = state.machines[name];
  if (!machine || machine.deletingSinceMs !== undefined) return;
  machine.deletingSinceMs = world.clock.nowMs;
  world.record("machine.delete", name, { cluster: machine.cluster });
}

/** Returns the phase of a machine; `Running` machines are nodes. */
export function phaseOf({ world }: Context, { vm, talos, hasJoined, deletingSinceMs }: MachineState) {
  if (deletingSinceMs !== undefined) return "Deleting";
  if (!vm) return "Pending";
  if (talos) return hasJoined ? "Running" : "Provisioned";
  return vm.isUnconfigured || world.clock.nowMs - vm.sinceMs < durationMs.start ? "Provisioned" : "Running";
}

/** Returns whether a machine is a ready node: its VM must run, and the cluster must have a network. */
export function isNode(context: Context, machine: MachineState): boolean {
  return phaseOf(context, machine) === "Running" && isReady(context, machine);
}

/** Returns whether a machine is a ready node, and a control plane is also a member of etcd. */
export function isHealthy(context: Context, machine: MachineState): boolean {
  const { talos, owner, member } = machine;
  const lacksEtcd = talos && owner.startsWith("TalosControlPlane.") && !context.guests?.isMember(talos);
  return isNode(context, machine) && member !== "removed" && !lacksEtcd;
}

function isReady(context: Context, machine: MachineState): boolean {
  const api = context.inside(clusterNameOf(machine));
  const runs = machine.talos ? reports(context, machine) : vmRuns(context, machine);
  return runs && networkRuns(api) && isInitialized(api);
}

export function vmRuns({ hypervisors }: Context, { vm }: MachineState): boolean {
  return vm !== undefined && hypervisors.some((each) => each.clusterKind === vm.hypervisor && each.runs(vm.id));
}

/** Creates the VM of a machine unless it exists, and starts Talos in it. */
function createVm(context: Context, name: string, machine: MachineState, group: MachineGroup): void {
  const { world, hypervisors, api, guests } = context;
  const { object, template } = group;
  const hypervisor = hypervisors.find(({ templateKind }) => templateKind === template?.kind);
  const infrastructure = hypervisor && infrastructureOf(api, hypervisor.clusterKind, String(object.metadata.namespace));
  if (!template || !hypervisor || !infrastructure) return;
  const note = (problem?: string): void => {
    if (machine.problem !== problem) world.touch();
    machine.problem = problem;
  };
  let userData: string | undefined;
  try {
    if (guests && hypervisor.connect) userData = userDataOf(context, guests, name, group, infrastructure);
    // The bootstrap provider generates the keys on every infrastructure, even when the lab runs no Talos.
    else if (guests && !machine.vm) bundleOf(api, api.state.objects[group.cluster] as KubernetesObject, guests);
  } catch (error) {
    note(messageOf(error));
    return;
  }
  if (!machine.vm) {
    const made = hypervisor.create({ name, spec: machineSpecOf(template), cluster: infrastructure.spec });
    note("problem" in made ? made.problem : undefined);
    if ("problem" in made) {
      machine.hasFailed = made.isFinal;
      return;
    }
    machine.vm = { hypervisor: hypervisor.clusterKind, id: made.id, sinceMs: world.clock.nowMs };
    if (hypervisor.startsInMaintenance) machine.vm.isUnconfigured = true;
    const talosVersion = hypervisor.talosVersion?.(machineSpecOf(template));
    if (talosVersion) machine.versions = { talosVersion, kubeletVersion: group.version };
    world.touch();
  }
  if (userData) startTalos(context, machine, { hypervisor, infrastructure }, userData);
}

function forget(context: Context, name: string, machine: MachineState): void {
  const { world, state, hypervisors } = context;
  const { vm } = machine;
  const hypervisor = hypervisors.find(({ clusterKind }) => clusterKind === vm?.hypervisor);
  const [, namespace = ""] = machine.cluster.split("/");
  // The credentials are deleted with the namespace.
  const isLocked = context.api.state.terminating?.[namespace] !== undefined;
  const held = vm && (isLocked ? "credentials secret not found" : hypervisor?.remove(vm.id));
  if (held !== undefined) {
    if (machine.problem !== held) world.touch();
    machine.problem = held;
    return;
  }
  delete state.machines[name];
  const inside = context.inside(clusterNameOf(machine));
  inside.delete("v1", "Node", name);
  inside.state.unschedulable = inside.state.unschedulable.filter((node) => node !== name);
  world.record("machine.gone", name);
}

export function inNamespace(api: ClusterApi, resource: string, namespace: string): KubernetesObject[] {
  return api.all(resource).filter(({ metadata }) => metadata.namespace === namespace);
}

export function infrastructureOf(api: ClusterApi, kind: string, namespace: string): KubernetesObject | undefined {
  return inNamespace(api, `${kind}s.infrastructure.cluster.x-k8s.io`, namespace)[0];
}

export function machineSpecOf(template: KubernetesObject): Record<string, unknown> {
  return template.spec?.template?.spec ?? {};
}
