/** Finds tenants that use the ID of another cluster. The schema of a `TenantCluster` cannot compare it with other objects. */

import type { StackRun } from "../../../cli/run/stack-run.ts";
import { listForCheck } from "../../../cli/run/status/list-for-check.ts";
import { tenantType } from "../operations/tenant-clusters.ts";

interface Tenant {
  metadata: { name: string; namespace: string };
  spec: { id: number };
}

export async function reportTenantIds({ plan, outcome }: StackRun): Promise<void> {
  const downstream = plan?.config.downstream;
  if (!downstream?.crossplane) return;
  const text = await listForCheck(outcome, "the IDs of tenant clusters", tenantType, "--all-namespaces");
  if (text !== undefined) outcome.warnings.push(...tenantIdWarnings(downstream.clusters, JSON.parse(text).items ?? []));
}

/** @param listed clusters of the stack file */
export function tenantIdWarnings(listed: Record<string, { id: number }>, tenants: readonly Tenant[]): string[] {
  const clusters = [
    ...Object.entries(listed).map(([name, { id }]) => ({ name, id })),
    // Crossplane creates no cluster for an object in another namespace.
    ...tenants.flatMap(({ metadata: { name, namespace }, spec: { id } }) => (name === namespace ? { name, id } : [])),
  ];
  return [...Map.groupBy(clusters, ({ id }) => id)].flatMap(([id, users]) => {
    const names = [...new Set(users.map(({ name }) => name))];
    if (names.length === 1) return [];
    return (
      `the downstream clusters ${names.join(" and ")} have the same ID ${id}, and therefore the same addresses; ` +
      "an ID cannot change, so save the data of the newer cluster, delete it, and create it with a free ID"
    );
  });
}
