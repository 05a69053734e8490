import { releaseId } from "../../../addons/ownership/footprints.ts";
import { downstreamData } from "../../../addons/plan/lost-volumes.ts";
import type { DeploymentResource } from "../../../cli/state/format.ts";
import { describe } from "../../../config/index.ts";
import { identityOf } from "../../../model/lost-objects.ts";
import { observe } from "../../../model/observation.ts";
import { isOfFamily } from "../../../model/resource-types.ts";
import { StoredResources } from "../../../model/stored-resources.ts";
import { placeOf } from "../../../operations/observed/gitops-objects.ts";
import type { InventoryReader } from "../../../operations/observed/owner-inventory.ts";
import { findForeign } from "../../../program/guards/owners/findings.ts";
import { ownershipQuestion } from "../../../program/guards/owners/ownership.ts";
import type { ClusterPlan } from "../../../program/plan/plan.ts";

export interface ForeignAddons {
  /** Returns whether a planned resource must stay out of the state. */
  has: (resource: DeploymentResource) => boolean;
  warnings: string[];
}

/**
 * Finds the add-ons of a stack file that another tool has installed. In the state, they would count as the stack's own.
 * @throws Error if Kubernetes does not answer
 */
export async function foreignAddons(read: InventoryReader, plan: ClusterPlan): Promise<ForeignAddons> {
  const question = { ...ownershipQuestion(plan, { resources: StoredResources.none }), isImport: true };
  if (question.footprints.length === 0) return { has: () => false, warnings: [] };
  const found = await observe(() => findForeign(read, question));
  if (!found.isKnown) {
    throw new Error(`cannot read who has installed the add-ons: ${found.reason}; run the same command again`);
  }
  const { foreign, refusals, warnings } = found.value;
  const ids = new Set(
    foreign.flatMap(({ release, objects }) => [
      ...(release ? [`Release ${releaseId(release)}`] : []),
      ...objects.map((object) => `${object.kind} ${placeOf(object)}`),
    ]),
  );
  return {
    has: (resource) => {
      const id = isOfFamily(resource.type, "kubernetes") ? identityOf(resource, []) : undefined;
      if (id === undefined) return false;
      const [namespace = ""] = id.split("/");
      const isOfCluster = foreign.some(({ name }) => name === downstreamData(namespace));
      return isOfCluster || ids.has(`${resource.type.split(":").at(-1)} ${id}`);
    },
    warnings: [...refusals, ...warnings].map(describe),
  };
}
