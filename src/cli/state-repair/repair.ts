/** Resolves the pending operations that an interrupted run has left in a state. Pure functions. */

import { differenceOf, identityOf } from "../../model/lost-objects.ts";
import { isOfFamily, types } from "../../model/resource-types.ts";
import { labelOf } from "../../program/summary/labels.ts";
import { type Bag, type DeploymentResource, type ExportedState, resourcesOf, withResources } from "../state/format.ts";
import { asCreated } from "../state/private-fields.ts";
import { withoutLostDisks } from "./vm-disks.ts";

export interface Repair {
  state: ExportedState;
  /** Objects that may exist: the state contains them, and they must be refreshed. */
  adopted: { urn: string; id: string }[];
  /** Operations that will be repeated, by URN. */
  cleared: { urn: string; operation: string }[];
  /**
   * URNs of objects that must be refreshed: VMs that have lost a disk, and objects whose update was interrupted
   * or has failed. After a failure, the state contains the planned values.
   * Source: github.com/hashicorp/terraform-plugin-sdk, helper/schema/resource.go (`Apply`), which these types use.
   */
  outdated: string[];
}

/** Temporary ID of security groups while their rules are being created. */
const temporaryGroupId = /^rule-\d+$/;

/** Initialization error of resources whose update was interrupted. */
const interruptedUpdate = "its last update was interrupted";

/**
 * Marks the resources whose update was interrupted. The engine updates resources with initialization errors even if their
 * inputs are unchanged, for example because the user has reverted the change. The provider of Proxmox VE only sends what
 * differs from the state, so its resources are refreshed instead, which removes the mark.
 * Source: github.com/pulumi/pulumi v3.259.0, pkg/resource/deploy/step_generator.go (`hasInitErrors`).
 * @param skipped URNs of resources that can neither be read nor changed, because their machines are offline
 */
export function withInterruptedUpdates(state: ExportedState, skipped: readonly string[] = []): ExportedState {
  const urns = interruptedUpdates(state);
  if (urns.length === 0) return state;
  const marked = resourcesOf(state).map((each) => {
    if (!urns.includes(each.urn) || each.delete) return each;
    const { initErrors: _, ...unmarked } = each;
    return skipped.includes(each.urn) ? unmarked : { ...each, initErrors: [interruptedUpdate] };
  });
  return withResources(state, marked);
}

/** Returns the URNs of the resources that can differ from the state, because their update was interrupted. */
export function interruptedUpdates(state: ExportedState): string[] {
  const pending = state.deployment?.pending_operations?.filter(({ type }) => type === "updating") ?? [];
  return resourcesOf(state)
    .filter(({ type }) => isOfFamily(type, "kubernetes", "proxmox") || type === types.configurationApply)
    .filter((each) => isMarked(each) || pending.some(({ resource }) => resource.urn === each.urn))
    .map(({ urn }) => urn);
}

function isMarked({ initErrors }: DeploymentResource): boolean {
  return Array.isArray(initErrors) && initErrors.includes(interruptedUpdate);
}

/**
 * Removes pending operations from a state. Interrupted creations become resources if their objects can be found; all
 * others are removed, because they can be repeated.
 */
export function repair(exported: ExportedState): Repair {
  const { resources: recorded = [], pending_operations: pending = [], ...rest } = exported.deployment ?? {};
  const hasFailed = ({ initErrors }: DeploymentResource) => Array.isArray(initErrors) && initErrors.length > 0;
  const outdated = recorded.flatMap((each) =>
    (isOfFamily(each.type, "proxmox") && (each.type.endsWith("Legacy") ? hasFailed(each) : isMarked(each))) ||
    withoutLostDisks(each) !== each
      ? each.urn
      : [],
  );
  const result: Repair = { state: exported, adopted: [], cleared: [], outdated };
  const resources = recorded.map((each) => settleGroup(each, result)).map((each) => withoutLostDisks(each));
  for (const { resource, type } of pending) {
    const id = type === "creating" ? identityOf(resource, resources) : undefined;
    if (id === undefined || resources.some((other) => other.urn === resource.urn && other.id === id)) {
      result.cleared.push({ urn: resource.urn, operation: type });
      continue;
    }
    for (const other of resources) if (other.urn === resource.urn) other.delete = true;
    resources.push(asCreated(resource, id));
    result.adopted.push({ urn: resource.urn, id });
  }
  result.state = { ...exported, deployment: { ...rest, resources } };
  return result;
}

/**
 * Marks an adopted Helm release whose installation has not finished, so that the engine updates it. This must follow the
 * refresh, which removes initialization errors.
 */
export function withUnfinishedInstall(adopted: DeploymentResource): DeploymentResource {
  const { status } = (adopted.outputs?.status ?? {}) as Bag;
  const isUnfinished = adopted.type === types.helmRelease && /^(pending-|failed)/.test(String(status));
  return isUnfinished ? { ...adopted, initErrors: ["its installation was interrupted"] } : adopted;
}

/** Removes objects from a state that belong to another tool. */
export function removeForeignObjects(
  before: ExportedState,
  after: ExportedState,
): { state: ExportedState; refused: string[] } {
  const refused: string[] = [];
  let resources = resourcesOf(after);
  for (const { resource, type } of before.deployment?.pending_operations ?? []) {
    const id = type === "creating" ? identityOf(resource, resources) : undefined;
    const found = resources.find((each) => each.urn === resource.urn && each.id === id);
    const known = before.deployment?.resources?.filter(({ urn }) => urn === resource.urn) ?? [];
    if (!found || known.some((each) => each.id === id)) continue;
    const difference = differenceOf(resource, found.outputs);
    if (!difference) continue;
    refused.push(`${labelOf(resource.urn)} exists as ${id} but belongs to another tool: ${difference}`);
    // Keeps the resource that it should have replaced.
    resources = resources
      .filter((each) => each !== found)
      .map((each) => known.find(({ urn, id: old }) => urn === each.urn && old === each.id) ?? each);
  }
  return { state: withResources(after, resources), refused };
}

/** A security group whose rules were not all created exists under its name instead of its temporary ID. */
function settleGroup(resource: DeploymentResource, result: Repair): DeploymentResource {
  if (!temporaryGroupId.test(resource.id ?? "") || resource.type !== types.securityGroup) return { ...resource };
  const id = identityOf(resource, []);
  if (id === undefined) return { ...resource };
  result.adopted.push({ urn: resource.urn, id });
  return { ...resource, id };
}
