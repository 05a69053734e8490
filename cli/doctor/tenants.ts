/** Finds what lets a tenant reach another cluster. All findings are warnings, because such a site works. */
import { pathOf, stackFileName } from "../../config/index.ts";
import type { ClusterPlan } from "../../stacks/plan/plan.ts";
import { type CheckResult, type Diagnosis, type Planned, resultOf, warning } from "./findings.ts";

const volumeDrivers = ["proxmox-csi", "harvester-csi"];

/** Returns no result without a finding. */
export function checkTenants({ plans }: Planned): CheckResult[] {
  const findings = Object.entries(plans).flatMap(([stack, plan]) => [
    ...checkRequests(stack, plan),
    ...checkVolumeDrivers(stack, plan),
  ]);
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

/** With `existingSecrets`, the stack delivers no token. */
function checkVolumeDrivers(stack: string, { config, downstream }: ClusterPlan): Diagnosis[] {
  const ofTenants = Object.entries(config.downstream?.clusters ?? {}).filter(([, each]) => each.createdBy === "tenant");
  return ofTenants.flatMap(([cluster]) =>
    (downstream?.addons[cluster] ?? [])
      .filter(({ name, secrets }) => volumeDrivers.includes(name) && secrets.length > 0)
      .map(({ name }) =>
        warning(
          `the tenant of ${stack}/${cluster} gets the credentials of ${name}, which reach the disks of other clusters`,
          `copy its volumes to another storage, such as openebs; in ${stackFileName(stack)}, set ` +
            `${pathOf(["downstream", "clusters", cluster, "addons", name])} to false; then replace the credentials: docs/security.md#tenants`,
        ),
      ),
  );
}
