/** The part of a stack that is deployed while etcd is lost: the network, the images, and the machines that are missing. */

import { deployedOf } from "../../../../cli/state/deployed.ts";
import { type DeploymentResource, type ExportedState, resourcesOf } from "../../../../cli/state/format.ts";
import type { NodePlan } from "../../../../model/facts.ts";
import { isOfFamily, types } from "../../../../model/resource-types.ts";
import { chainOf, isRepairStep } from "../../../../model/urn.ts";

const deployedComponents: readonly string[] = [types.network, types.talosImage];
const deployedTypes: readonly string[] = [types.cluster, types.talosCluster, types.secrets];

/** Objects of Kubernetes that a user's own program adds, with and without a parent. */
const newObjects = ["**$kubernetes:**", "**::kubernetes:*:*::**"];

/**
 * Returns the URNs and patterns that the run excludes. Existing nodes only change through the gate, which needs etcd. A new
 * worker can need the cluster's Tinkerbell to boot.
 */
export function excludedBeforeRestore(state: ExportedState, planned: readonly NodePlan[] = []): string[] {
  const isDeployed = ({ type, urn }: DeploymentResource): boolean =>
    isOfFamily(type, "pulumi") ||
    deployedTypes.includes(type) ||
    chainOf(urn).some((each) => deployedComponents.includes(each)) ||
    isRepairStep(urn);
  const { nodes } = deployedOf(state);
  const workers = planned.filter(({ name, role }) => role === "worker" && nodes.get(name)?.address === undefined);
  return [
    ...resourcesOf(state).flatMap((each) => (isDeployed(each) || isOfFamily(each.type, "kubernetes") ? [] : each.urn)),
    ...newObjects,
    ...workers.map(({ name }) => `**$${types.configurationApply}::${name}`),
  ];
}
