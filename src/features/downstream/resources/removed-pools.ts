/**
 * Handles the removal of a worker pool.
 * Pools are the only groups of machines whose objects can be deleted while their cluster stays.
 */
import { annotated } from "../../../model/annotated.ts";
import type { KubernetesObject } from "../../../model/facts.ts";
import { resourceTypes } from "../../../operations/clients/custom-objects.ts";
import type { MachineDeletion } from "../operations/machine-loss.ts";
import type { ManagementView } from "../operations/management-view.ts";
import { isPool } from "../plan/machine-groups.ts";
import type { DownstreamPlan } from "./cluster-plan.ts";
import type { Inputs } from "./new-machines.ts";

/**
 * Annotates a pool for deletion in the background. By default, the provider deletes in the foreground. Kubernetes would
 * then delete the VMs before their nodes are drained.
 * Source: github.com/pulumi/pulumi-kubernetes: provider/pkg/metadata/overrides.go.
 */
export function deletedInBackground(object: KubernetesObject): KubernetesObject {
  return isPool(object) ? annotated(object, { "pulumi.com/deletionPropagationPolicy": "background" }) : object;
}

export function isRemovedPool({ name, steps }: DownstreamPlan, object: Inputs): boolean {
  const isPlanned = steps.flat().some(({ metadata }) => metadata.name === object.metadata?.name);
  return object.metadata?.namespace === name && isPool(object) && !isPlanned;
}

export async function removedPools(view: ManagementView, plan: DownstreamPlan): Promise<MachineDeletion[]> {
  const removed = (await view.list<Inputs>(resourceTypes.deployment)).filter((each) => isRemovedPool(plan, each));
  const all = removed.length > 0 ? await view.stayingMachines(plan.name) : [];
  return removed.map(({ metadata }) => {
    const machines = all.filter(({ group }) => group === metadata?.name);
    return { machines, surplus: machines.length, cause: `${metadata?.name} is removed` };
  });
}
