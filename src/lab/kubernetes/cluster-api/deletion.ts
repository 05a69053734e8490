/**
 * Hooks and drains before a machine's VM is deleted, and the effects of Orrery's loop over machines.
 * Source: github.com/kubernetes-sigs/cluster-api, v1.12.10: internal/controllers/machine/machine_controller.go
 * (`reconcileDelete`; neither hooks nor a drain if the cluster is deleted, or the machine has no node).
 */
import { skipAnnotation } from "../../../operations/managed/machines.ts";
import type { KubernetesObject } from "../../talos/interface.ts";
import { violatesBudget } from "../disruption-budget.ts";
import { machineLoopOf } from "../downstream/services.ts";
import type { MachineState } from "../state.ts";
import type { Context } from "./context.ts";
import { reasonToKeep } from "./last-copy.ts";
import { clusterKeyOf, clusterNameOf } from "./talos-machines.ts";

/** Returns whether a machine is being deleted, but keeps its VM for now. */
export function waitsBeforeDeletion(context: Context, machine: MachineState, object: KubernetesObject): boolean {
  if (machine.deletingSinceMs === undefined) return false;
  if (!object.metadata.deletionTimestamp) context.api.deleteObject(object);
  const obstacle = obstacleOf(context, machine, object);
  if (obstacle === undefined) return false;
  Object.assign(machine, { problem: obstacle, deletingSinceMs: context.world.clock.nowMs });
  context.world.touch();
  return true;
}

function obstacleOf(context: Context, machine: MachineState, object: KubernetesObject): string | undefined {
  const { name, annotations = {} } = object.metadata;
  if (!object.status?.nodeRef) return undefined;
  const hooks = Object.keys(annotations).filter((key) =>
    key.startsWith("pre-drain.delete.hook.machine.cluster.x-k8s.io"),
  );
  if (hooks.length > 0) return `Waiting for pre-drain hooks to succeed (hooks: ${hooks.sort().join(",")})`;
  if ("machine.cluster.x-k8s.io/exclude-node-draining" in annotations) return undefined;
  const inside = context.inside(clusterNameOf(machine));
  const list = (resource: string) => inside.all(resource);
  const pod = inside.all("pods").find((each) => each.spec?.nodeName === name && violatesBudget(each, list));
  // Operators release their budgets when they see the cordon.
  if (pod && !inside.state.unschedulable.includes(name)) inside.state.unschedulable.push(name);
  return pod && `Drain not completed yet: cannot evict ${pod.metadata.namespace}/${pod.metadata.name}`;
}

/** The lab imitates the annotations that the loop writes on machines. The real script decides about the volumes. */
export function runMachineLoop(context: Context, machine: MachineState, object: KubernetesObject): void {
  const { metadata, status } = object;
  const variables = machineLoopOf(context.api, clusterNameOf(machine), "HOOK") ?? {};
  const { HOOK: hook, ALLOWED = "" } = variables;
  if (!hook || !status?.nodeRef) return;
  const judge = (): string | undefined => {
    const inside = context.inside(clusterNameOf(machine));
    const machines = Object.entries(context.state.machines);
    const leaving = machines.flatMap(([name, { deletingSinceMs }]) => (deletingSinceMs === undefined ? [] : name));
    return reasonToKeep((type) => inside.all(type), metadata.name, leaving, variables);
  };
  if (machine.deletingSinceMs === undefined) {
    const isAtRisk = machine.unreadySinceMs !== undefined && !ALLOWED.split(" ").includes(metadata.name);
    spare(context, object, isAtRisk && judge() !== undefined);
  }
  const { [hook]: held, ...others } = metadata.annotations ?? {};
  let reason: string | undefined = held;
  if (machine.deletingSinceMs === undefined) reason ??= "its volumes have not been checked yet";
  else if (held === undefined || ALLOWED.split(" ").includes(metadata.name)) reason = undefined;
  else if (machine.talos && !context.clusterMachines.hasApi(clusterKeyOf(context, machine)))
    reason = "its volumes are unknown, because the cluster does not answer";
  else reason = judge();
  if (reason === held) return;
  metadata.annotations = reason === undefined ? others : { ...others, [hook]: reason };
  context.world.touch();
}

function spare({ world }: Context, { metadata }: KubernetesObject, isWanted: boolean): void {
  const { [skipAnnotation]: value, ...others } = metadata.annotations ?? {};
  if (value !== (isWanted ? undefined : "orrery")) return;
  metadata.annotations = isWanted ? { ...others, [skipAnnotation]: "orrery" } : others;
  world.touch();
}
