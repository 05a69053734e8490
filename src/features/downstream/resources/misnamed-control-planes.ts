/** Keeps a cluster on Proxmox VE from getting control planes that Cluster API would remove from etcd. */
import { type Problem, pathOf, problemIf } from "../../../config/problems.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import type { DownstreamObjects, DownstreamPlan } from "./cluster-plan.ts";
import { type Inputs, replacedBy, replacedOfTenants, withoutDefaults } from "./new-machines.ts";

export const renameHint = 'first follow "Rename control planes" in docs/downstream-clusters.md';

export type Planned = Pick<DownstreamObjects, "clusters" | "interfaces">;

/**
 * Returns the clusters that would get a control plane with the name of its Machine.
 * @param before objects and other outputs in the state, or the objects in Git
 */
export function misnamedProblems(before: readonly Inputs[], { clusters, interfaces }: Planned): Problem[] {
  return clusters.filter(isMisnamed).flatMap((cluster) =>
    problemIf(getsControlPlane(cluster, before, interfaces), {
      path: pathOf(["downstream", "clusters", cluster.name]),
      message: "would get a new control plane without the name of its VM, which Cluster API removes from etcd",
      hint: renameHint,
    }),
  );
}

/** @param requests of `replace` that have run, as text */
export function misnamedReplacementProblems(requests: string, { clusters }: Planned): Problem[] {
  return clusters.filter(isMisnamed).flatMap(({ name, replace }) =>
    (replace?.machines ?? []).flatMap((machine, index) =>
      problemIf(machine.startsWith(`${name}-control-plane-`) && !requests.includes(`"${machine}"`), {
        path: pathOf(["downstream", "clusters", name, "replace", index]),
        value: machine,
        message: "would be replaced by a control plane without the name of its VM, which Cluster API removes from etcd",
        hint: renameHint,
      }),
    ),
  );
}

export function controlPlaneOf({ steps }: DownstreamPlan): Inputs {
  return steps.flat().find(({ kind }) => kind === "TalosControlPlane") ?? {};
}

function isMisnamed(cluster: DownstreamPlan): boolean {
  const { spec } = controlPlaneOf(cluster);
  return (
    valueAt(spec, ["infrastructureTemplate", "kind"]) === "ProxmoxMachineTemplate" &&
    valueAt(spec, ["controlPlaneConfig", "controlplane", "hostname", "source"]) === "MachineName"
  );
}

/** Returns whether a cluster is new, or gets a further or another control plane. */
export function getsControlPlane(
  cluster: DownstreamPlan,
  before: readonly Inputs[],
  interfaces: readonly Inputs[],
  countsFurther = true,
): boolean {
  const { name, tenant, isByTenant } = cluster;
  const own = before.filter(({ metadata }) => metadata?.namespace === name);
  if (own.length === 0 && !isByTenant) return true;
  const isRecomposed = interfaces.some((next) => {
    const old = before.find(({ kind, metadata }) => kind === next.kind && metadata?.name === next.metadata?.name);
    return old && tenant && replacedOfTenants(old, next, [tenant]).some(({ controlPlanes }) => controlPlanes);
  });
  const old = ownerIn(own, name);
  if (isRecomposed || !old) return isRecomposed;
  const next: Inputs = tenant && old.kind === tenant.kind ? tenant : controlPlaneOf(cluster);
  const count = ({ spec }: Inputs) => Number(spec?.replicas ?? spec?.controlPlanes);
  if (countsFurther && count(next) > count(old)) return true;
  const spec = old.kind === "TenantCluster" ? old.spec : withoutDefaults(old.spec, next.spec);
  return old.kind === next.kind && replacedBy({ ...old, spec }, next).controlPlanes !== undefined;
}

export function ownerIn(objects: readonly Inputs[], cluster: string): Inputs | undefined {
  return objects.find(
    ({ kind, metadata }) =>
      metadata?.namespace === cluster && (kind === "TalosControlPlane" || kind === "TenantCluster"),
  );
}
