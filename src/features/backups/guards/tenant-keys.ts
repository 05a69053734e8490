/** The open decision about backups in tenants' namespaces. Only the running cluster knows which these are. */

import type { Decision } from "../../../model/decisions.ts";
import type { ClusterPlan } from "../../../program/plan/cluster-plan.ts";
import { hasCapsule } from "../../../program/plan/tenants.ts";
import type { TenantReader } from "../operations/tenant-namespaces.ts";
import { namespacesWithKey, tenantKeyDecisions } from "./backup-key.ts";

/**
 * Covers the stack's cluster and its running downstream clusters.
 * @param ask only called if its answer can open a decision
 */
export async function tenantDecisions(
  plan: ClusterPlan,
  ask: TenantReader,
  warn: (text: string, downstream?: string) => void,
): Promise<Decision[]> {
  const running = (plan.managed ?? []).filter(({ isParked }) => !isParked);
  const found = [undefined, ...running].map(async (child) => {
    if (!hasCapsule(plan, child?.name)) return [];
    if (tenantKeyDecisions(plan, namespacesWithKey(child ?? plan), child).length === 0) return [];
    const tenants = await ask(child?.name);
    if (tenants.isKnown) return tenantKeyDecisions(plan, tenants.value, child);
    const place = child ? ` in ${child.name}` : "";
    warn(`cannot check whether a namespace with backups${place} belongs to a tenant: ${tenants.reason}`, child?.name);
    return [];
  });
  return (await Promise.all(found)).flat();
}
