/**
 * The objects from which a control plane is created. Its provider compares them with its specification, and also counts the
 * machines that a client has created.
 * Source: github.com/siderolabs/cluster-api-control-plane-provider-talos, v0.5.13: controllers/controlplane.go,
 * controllers/taloscontrolplane_controller.go (`bootControlPlane`; does nothing for a paused object).
 */
import { isDeepStrictEqual } from "node:util";
import type { KubernetesObject } from "../../talos/interface.ts";
import type { Context, MachineGroup } from "./context.ts";
import { inNamespace, machineSpecOf, machinesOf } from "./machines.ts";

const clonedFrom = "cluster.x-k8s.io/cloned-from-name";
const configApi = "bootstrap.cluster.x-k8s.io/v1alpha3";
const machineType = "machines.cluster.x-k8s.io";

export function isPaused({ object }: Pick<MachineGroup, "object">): boolean {
  return object.metadata.annotations?.["cluster.x-k8s.io/paused"] !== undefined;
}

/** Starts the machines of clients, and finds out which machines match the specification. */
export function readControlPlanes(context: Context, group: MachineGroup): void {
  const { api, state, world } = context;
  const { owner, cluster, object, revision } = group;
  for (const { metadata } of inNamespace(api, machineType, String(object.metadata.namespace))) {
    const { name, labels = {} } = metadata;
    if (state.machines[name] || !("cluster.x-k8s.io/control-plane" in labels)) continue;
    const { vm } = objectsOf(context, group, name);
    if (!vm || vm.spec.virtualMachineID !== undefined) continue;
    state.machines[name] = { owner, cluster, revision, createdMs: world.clock.nowMs };
    world.record("machine.create", name, { cluster, by: "client" });
  }
  for (const [name, machine] of machinesOf(context, owner)) {
    const { version, vm, config } = objectsOf(context, group, name);
    if (!vm || !config) continue;
    const matches =
      version === group.version &&
      vm.metadata.annotations?.[clonedFrom] === object.spec.infrastructureTemplate.name &&
      isDeepStrictEqual(config.spec, object.spec.controlPlaneConfig.controlplane);
    machine.revision = matches ? revision : "other";
  }
}

/** Creates the objects of the provider's own machines, and deletes those of machines that are gone. */
export function showControlPlanes(context: Context, group: MachineGroup): void {
  const { api, state } = context;
  const { object, template, labels } = group;
  const { namespace } = object.metadata;
  const { apiVersion, kind } = vmTypeOf(group);
  for (const [name, { revision }] of machinesOf(context, group.owner)) {
    const machine = api.get("cluster.x-k8s.io/v1beta2", "Machine", name, namespace);
    if (!machine || !template || revision !== group.revision || machine.spec.bootstrap) continue;
    machine.spec.bootstrap = { configRef: { name } };
    const metadata = { name, namespace, labels };
    const annotations = { [clonedFrom]: template.metadata.name };
    api.apply({
      apiVersion: configApi,
      kind: "TalosConfig",
      metadata,
      spec: object.spec.controlPlaneConfig.controlplane,
    });
    api.apply({ apiVersion, kind, metadata: { ...metadata, annotations }, spec: machineSpecOf(template) });
  }
  for (const type of [
    "talosconfigs.bootstrap.cluster.x-k8s.io",
    `${kind.toLowerCase()}s.infrastructure.cluster.x-k8s.io`,
  ]) {
    for (const each of inNamespace(api, type, String(namespace))) {
      const { name, ownerReferences = [] } = each.metadata;
      const isOwned = ownerReferences.some((reference) => reference.kind === "Machine");
      if (isOwned && !state.machines[name]) api.release(each);
      const machine = isOwned ? undefined : api.get("cluster.x-k8s.io/v1beta2", "Machine", name, namespace);
      if (machine && state.machines[name]?.owner === group.owner) {
        each.metadata.ownerReferences = [
          { apiVersion: machine.apiVersion, kind: "Machine", name, uid: machine.metadata.uid },
        ];
      }
    }
  }
}

/** Returns the group as it would be with the objects of one of its machines. */
export function groupFor(context: Context, group: MachineGroup, name: string): MachineGroup {
  const { version, vm, config } = objectsOf(context, group, name);
  if (!vm || !config) return group;
  const object = { ...group.object, spec: { controlPlaneConfig: { controlplane: config.spec } } };
  return { ...group, object, version, template: { ...vm, kind: `${vm.kind}Template`, spec: { template: vm } } };
}

function objectsOf(
  { api }: Context,
  group: MachineGroup,
  name: string,
): { version: string; vm?: KubernetesObject; config?: KubernetesObject } {
  const { namespace } = group.object.metadata;
  const { apiVersion, kind } = vmTypeOf(group);
  const { version, infrastructureRef, bootstrap } =
    api.get("cluster.x-k8s.io/v1beta2", "Machine", name, namespace)?.spec ?? {};
  if (!bootstrap?.configRef) return { version };
  const vm = api.get(apiVersion, kind, infrastructureRef.name, namespace);
  return { version, vm, config: api.get(configApi, "TalosConfig", bootstrap.configRef.name, namespace) };
}

function vmTypeOf({ object }: MachineGroup): { apiVersion: string; kind: string } {
  const { apiVersion, kind } = object.spec.infrastructureTemplate;
  return { apiVersion, kind: String(kind).replace(/Template$/, "") };
}
