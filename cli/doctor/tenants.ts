/** Finds what lets a tenant reach another cluster. All findings are warnings, because such a site works. */
import { stackFileName } from "../../config/index.ts";
import type { ClusterPlan } from "../../stacks/plan/plan.ts";
import { type CheckResult, type Diagnosis, type Planned, resultOf, warning } from "./findings.ts";

/** Returns no result without a finding. */
export function checkTenants({ plans }: Planned): CheckResult[] {
  const findings = Object.entries(plans).flatMap(([stack, plan]) => checkRequests(stack, plan));
  return findings.length > 0 ? [resultOf("tenants", findings)] : [];
}

function checkRequests(stack: string, { config, downstream }: ClusterPlan): Diagnosis[] {
  const hasPolicy = downstream?.interfaces.some(({ kind }) => kind === "ValidatingAdmissionPolicy");
  if (!downstream || !config.downstream?.crossplane || hasPolicy) return [];
  return [
    warning(
      `a tenant of ${stack} can request the ID of a running cluster, and so its addresses`,
      `in ${stackFileName(stack)}, set downstream.tenantLimits, which changes no existing cluster: docs/downstream-clusters.md#self-service-for-tenants`,
    ),
  ];
}
