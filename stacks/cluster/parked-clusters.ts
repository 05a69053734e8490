/** Postpones the changes that would wait for a downstream cluster whose VMs are off. Pure functions. */
import { isDeepStrictEqual } from "node:util";
import { type DownstreamPlan, definesMachines } from "../../components/downstream-clusters/cluster-plan.ts";
import { withoutDefaults } from "../../components/downstream-clusters/new-machines.ts";
import { valueAt } from "../../config/schema-tree.ts";
import type { WarningLog } from "../../facts/effects.ts";
import type { Deployed, KubernetesObject } from "../../facts/facts.ts";
import { types } from "../../facts/resource-types.ts";
import { managementIdOf } from "../../machines/proxmox/cluster-api.ts";
import { storedObjects } from "../checks/foreign-objects.ts";
import type { Guest } from "../checks/vm-id-conflicts.ts";
import type { ClusterPlan } from "../plan/plan.ts";

export function withParkedClusters(
  plan: ClusterPlan,
  deployed: Deployed,
  guests: readonly Guest[],
  warn: WarningLog,
): ClusterPlan {
  const { downstream, config } = plan;
  if (!downstream) return plan;
  const own = guests.filter(({ vmId }) => managementIdOf(vmId) === config.id);
  const clusters = downstream.clusters.map((cluster) => {
    const planes = own.filter(({ name }) => name.startsWith(`${cluster.name}-control-plane-`));
    if (planes.length === 0 || !planes.every(({ isOff }) => isOff)) return cluster;
    const stored = (storedObjects(deployed, types.downstreamClusters).outputs as KubernetesObject[]).filter(
      (object) => definesMachines(object) && object.metadata.namespace === cluster.name,
    );
    const isApplied = downstream.delivery === "direct" && !cluster.isByTenant;
    if (isApplied && !hasWorked(cluster, stored)) return cluster;
    const text = `the control planes of the downstream cluster ${cluster.name} are off, so \`up\` leaves its machines unchanged; start its VMs, then run \`up\` again`;
    warn(text, { reason: "postponed" });
    return { ...cluster, ...(isApplied && asDeployed(cluster, stored)), replace: undefined, isParked: true as const };
  });
  return { ...plan, downstream: { ...downstream, clusters } };
}

/** If a cluster has never started, the change can be its repair. */
function hasWorked({ tenant }: DownstreamPlan, stored: KubernetesObject[]): boolean {
  return stored.some((object) => valueAt(object, ["status", tenant ? "settled" : "initialized"]));
}

/** Keeps the deployed pools and templates. The engine would delete those whose names are no longer planned. */
function asDeployed({ tenant, steps }: DownstreamPlan, stored: KubernetesObject[]): Partial<DownstreamPlan> {
  if (tenant) return {};
  const planned = steps.flat();
  const kept = stored.map(({ apiVersion, kind, metadata: { name, namespace, labels }, spec }): KubernetesObject => {
    const next = planned.find((each) => each.kind === kind && each.metadata.name === name);
    const isSame = next && isDeepStrictEqual(withoutDefaults(spec, next.spec), next.spec);
    return isSame ? next : { apiVersion, kind, metadata: { name, namespace, labels }, spec };
  });
  const ofKind = (end: string) => kept.filter(({ kind }) => kind.endsWith(end));
  const [first = [], ...others] = steps.map((step) => step.filter((object) => !definesMachines(object)));
  return {
    steps: [[...first, ...ofKind("Template")], ofKind("ControlPlane"), ofKind("Deployment"), others.flat()].filter(
      (step) => step.length > 0,
    ),
  };
}
