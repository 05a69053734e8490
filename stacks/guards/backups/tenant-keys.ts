/** The open decision about backups in tenants' namespaces. Only the running cluster knows which these are. */
import type { Decision } from "../../../model/decisions.ts";
import type { LiveFacts } from "../../../operations/guards/live-facts.ts";
import type { ClusterPlan } from "../../plan/cluster-plan.ts";
import { namespacesWithKey, tenantKeyDecisions } from "../../plan/guards/storage/backup-key.ts";

/** @param ask only called if its answer can open a decision */
export async function tenantDecisions(
  plan: ClusterPlan,
  ask: LiveFacts["tenantNamespaces"],
  warn: (text: string) => void,
): Promise<Decision[]> {
  const provided = [...plan.config.provided, ...plan.addons.flatMap(({ provides }) => provides)];
  if (!provided.includes("crd:capsule.clastix.io")) return [];
  if (tenantKeyDecisions(plan, namespacesWithKey(plan)).length === 0) return [];
  const tenants = await ask();
  if (tenants.isKnown) return tenantKeyDecisions(plan, tenants.value);
  warn(`cannot check whether a namespace with backups belongs to a tenant: ${tenants.reason}`);
  return [];
}
