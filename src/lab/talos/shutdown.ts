/**
 * The shutdown of a machine. Talos always cordons its node, and uncordons it after the next boot. It also drains the node,
 * unless the request is forced or comes from the power button. The guest agent's request is not forced.
 * Source: github.com/siderolabs/talos, v1.13.9: internal/app/poweroff/main.go; internal/app/machined/pkg/runtime/v1alpha1
 * (`Shutdown`, `listenForACPI`); pkg/kubernetes/kubernetes.go (`Drain`); controllers/k8s/node_cordoned_spec.go.
 */
import type { Clusters } from "../kubernetes/clusters.ts";
import { violatesBudget } from "../kubernetes/disruption-budget.ts";
import { evictable } from "../tools/kubectl/drain.ts";
import type { World } from "../world/world.ts";
import type { Machines } from "./machines.ts";

/** Time after which Talos gives up a drain, and continues. */
const drainSeconds = 300;
/** Time that Talos waits in vain for the cordon of a node that was deleted, and then needs to stop. */
const cordonSeconds = 70;

export function openShutdown(world: World, machines: Machines, kubernetes: () => Clusters | undefined) {
  return function beginShutdown(key: string, hasAgent: boolean): number {
    const machine = machines.get(key);
    const clusters = kubernetes();
    if (!machine?.active || machine.phase !== "running" || !clusters) return 0;
    const { clusterId, nodeName } = machine.active;
    const { state } = clusters.api(clusterId);
    if (!state.unschedulable.includes(nodeName)) {
      state.cordonedByTalos = { ...state.cordonedByTalos, [nodeName]: world.clock.nowMs };
    }
    if (!hasAgent || machine.agentStopped) return 0;
    if (nodeName in state.deletedNodes) return cordonSeconds;
    world.record("node.self-drain", nodeName);
    const list = (resource: string) => clusters.list(clusterId, resource);
    const { evicted } = evictable(list("pods") ?? [], nodeName, { "delete-emptydir-data": true });
    let seconds = 0;
    for (const pod of evicted) {
      if (violatesBudget(pod, list)) seconds = drainSeconds;
      else if (pod.metadata.uid !== undefined) clusters.deleteObject(clusterId, pod);
    }
    return seconds;
  };
}
