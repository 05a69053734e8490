/** Remembers the inputs that hooks have seen. A transform can make them differ from the plan. */

import type { KubernetesObject } from "../../../model/facts.ts";
import { groupName } from "../../../model/machine-groups.ts";
import type { Step } from "../../../operations/hooks/guard-hooks.ts";
import { hasEngineTransforms } from "../../../operations/sdk-patches/engine-transforms.ts";
import type { DownstreamPlan } from "./cluster-plan.ts";
import { tenantPools } from "./crossplane/groups.ts";
import { type Inputs, replacedBy } from "./new-machines.ts";

export class StepInputs {
  private readonly seen = new Map<string, KubernetesObject>();

  note({ newInputs, early }: Pick<Step, "newInputs" | "early">): void {
    // The preflight then only has the stored objects.
    if (early && hasEngineTransforms()) return;
    if (newInputs?.kind) this.seen.set(keyOf(newInputs), newInputs as KubernetesObject);
  }

  /** Returns the objects of Cluster API that a cluster will have, as far as they are known. */
  objectsOf(plan: DownstreamPlan): KubernetesObject[] {
    const planned = plan.steps.flat();
    if (!plan.tenant) {
      // Templates have their content in their names.
      return planned.flatMap(
        (object) => this.seen.get(keyOf(object)) ?? (object.kind.endsWith("Template") ? object : []),
      );
    }
    const { spec } = (this.seen.get(keyOf(plan.tenant)) ?? plan.tenant) as Inputs;
    const counts = new Map([[`TalosControlPlane ${plan.name}-control-plane`, spec?.controlPlanes]]);
    for (const [pool, { count }] of Object.entries(tenantPools(spec)))
      counts.set(`MachineDeployment ${plan.name}-${groupName(pool)}`, count);
    return planned.map((object) => {
      const key = `${object.kind} ${object.metadata.name}`;
      return counts.has(key) ? { ...object, spec: { ...(object.spec as object), replicas: counts.get(key) } } : object;
    });
  }

  /** Returns whether a `TenantCluster` asks for other machines than the plan, so that only Crossplane knows them. */
  hasUnplannedMachines({ tenant }: DownstreamPlan): boolean {
    const seen = tenant && this.seen.get(keyOf(tenant));
    return seen !== undefined && Object.keys(replacedBy(tenant as Inputs, seen as Inputs)).length > 0;
  }
}

function keyOf({ kind, metadata }: Pick<Inputs, "kind" | "metadata">): string {
  return `${kind} ${metadata?.namespace}/${metadata?.name}`;
}
