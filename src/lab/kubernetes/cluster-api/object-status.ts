import { compareVersions } from "../../../config/compatibility.ts";
import type { KubernetesObject } from "../../talos/interface.ts";
import { condition } from "../fields.ts";
import type { MachineState } from "../state.ts";
import type { Context, MachineGroup } from "./context.ts";
import { inNamespace, isControlPlane, isHealthy, isNode, isOutdated, phaseOf, selectedBy } from "./machines.ts";

export function showMachines(context: Context, cluster: string, namespace: string, groups: MachineGroup[]): void {
  const { api, state } = context;
  const mine = Object.entries(state.machines).filter(([, machine]) => machine.cluster === cluster);
  for (const object of inNamespace(api, "machines.cluster.x-k8s.io", namespace)) {
    if (!mine.some(([name]) => name === object.metadata.name)) api.release(object);
  }
  for (const [name, machine] of mine) {
    const group = groups.find(({ owner }) => owner === machine.owner);
    const object =
      api.get("cluster.x-k8s.io/v1beta2", "Machine", name, namespace) ??
      api.create({
        apiVersion: "cluster.x-k8s.io/v1beta2",
        kind: "Machine",
        metadata: { name, namespace, labels: { ...group?.labels } },
        spec: { clusterName: namespace, version: group?.version, infrastructureRef: { name } },
      });
    context.api.setStatus(object, {
      ...(object.status?.nodeRef ? { nodeRef: object.status.nodeRef } : {}),
      ...machineStatus(context, name, machine),
    });
  }
}

function machineStatus(context: Context, name: string, machine: MachineState): Record<string, unknown> {
  const phase = phaseOf(context, machine);
  const { problem: message = "", address } = machine;
  const reason = message.startsWith("Drain not completed") ? "DrainingNode" : "Deleting";
  return {
    phase,
    ...(phase === "Running" || machine.hasJoined ? { nodeRef: { name } } : {}),
    ...(address
      ? {
          addresses: Object.entries({ Hostname: name, InternalIP: address }).map(([type, address]) => ({
            type,
            address,
          })),
        }
      : {}),
    conditions: [
      condition("Ready", isNode(context, machine), { message }),
      ...(phase === "Deleting" ? [condition("Deleting", true, { message, reason })] : []),
    ],
  };
}

export function showGroup(context: Context, group: MachineGroup): void {
  const { api } = context;
  const { object, replicas } = group;
  const machines = selectedBy(context, group);
  const staying = machines.filter(([, { deletingSinceMs }]) => deletingSinceMs === undefined);
  const ready = staying.filter(([, machine]) => isNode(context, machine));
  const outdated = machines.some(([, machine]) => isOutdated(group, machine));
  const settled = machines.length === replicas && staying.length === machines.length && !outdated;
  const observedGeneration = object.metadata.generation;
  if (isControlPlane(group)) {
    const unhealthy = machines.find(([, machine]) => !isHealthy(context, machine))?.[0];
    const message = unhealthy && {
      message: `error checking etcd health on machine "${unhealthy}": etcd does not answer`,
    };
    // The lowest version among the machines.
    const [version] = machines
      .flatMap(([name]) => api.get("cluster.x-k8s.io/v1beta2", "Machine", name, object.metadata.namespace) ?? [])
      .map(({ spec }) => String(spec.version))
      .sort(compareVersions);
    api.setStatus(object, {
      observedGeneration,
      ready: ready.length > 0,
      initialized:
        object.status?.initialized === true || machines.some(([, each]) => phaseOf(context, each) === "Running"),
      replicas: machines.length,
      readyReplicas: ready.length,
      ...(version ? { version } : {}),
      conditions: [condition("Resized", settled), condition("EtcdClusterHealthyCondition", !unhealthy, message)],
    });
    return;
  }
  const complete = settled && ready.length === replicas;
  api.setStatus(object, {
    observedGeneration,
    replicas: staying.length,
    readyReplicas: ready.length,
    conditions: [condition("Available", ready.length >= replicas), condition("RollingOut", !complete)],
  });
}

export function showCluster(context: Context, cluster: KubernetesObject, infrastructure: boolean, runs: boolean): void {
  const gone = cluster.metadata.deletionTimestamp !== undefined;
  context.api.setStatus(cluster, {
    phase: gone ? "Deleting" : infrastructure ? "Provisioned" : "Provisioning",
    conditions: [condition("Available", runs && !gone)],
  });
}
