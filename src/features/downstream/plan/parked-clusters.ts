/** Postpones the changes that would wait for a downstream cluster whose VMs are off. Pure functions. */
import { isDeepStrictEqual } from "node:util";
import { valueAt } from "../../../config/schema-tree.ts";
import type { WarningLog } from "../../../model/effects.ts";
import type { Deployed, KubernetesObject } from "../../../model/facts.ts";
import { managementIdOf } from "../../../model/reserved-vm-ids.ts";
import { types } from "../../../model/resource-types.ts";
import type { ObjectCondition } from "../../../operations/clients/objects.ts";
import type { Guest } from "../../../program/plan/guards/proxmox/vm-id-conflicts.ts";
import type { ClusterPlan } from "../../../program/plan/plan.ts";
import { storedObjects } from "../../../program/read/stored-objects.ts";
import { type DownstreamPlan, definesMachines } from "../resources/cluster-plan.ts";
import { withoutDefaults } from "../resources/new-machines.ts";
import { managedClusters } from "./managed-clusters.ts";

export function withParkedClusters(
  plan: ClusterPlan,
  deployed: Pick<Deployed, "resources"> & { offlineHosts?: readonly string[] },
  guests: readonly Guest[],
  warn: WarningLog,
): ClusterPlan {
  const { downstream, config } = plan;
  if (!downstream) return plan;
  const own = guests.filter(({ vmId }) => managementIdOf(vmId) === config.id);
  const clusters = downstream.clusters.map((cluster) => {
    const planes = own.filter(({ name }) => name.startsWith(`${cluster.name}-control-plane-`));
    const isParked = planes.length > 0 && planes.every(({ isOff }) => isOff);
    const hasStoppedWorker = own.some(({ name, isOff }) => isOff && name.startsWith(`${cluster.name}-workers-`));
    // The VMs of a host that is offline are not listed.
    if (!isParked && !hasStoppedWorker && !deployed.offlineHosts?.length) return cluster;
    const stored = (storedObjects(deployed, types.downstreamClusters).outputs as KubernetesObject[]).filter(
      (object) => definesMachines(object) && object.metadata.namespace === cluster.name,
    );
    if (!isParked) return withDeployedDrains(cluster, stored, warn);
    const isApplied = downstream.delivery === "direct" && !cluster.isByTenant;
    if (isApplied && !hasWorked(cluster, stored)) return cluster;
    const text = `the control plane nodes of the downstream cluster ${cluster.name} are off, so \`up\` leaves its machines unchanged; start its VMs, then run \`up\` again`;
    warn(text, { reason: "postponed" });
    return { ...cluster, ...(isApplied && asDeployed(cluster, stored)), replace: undefined, isParked: true as const };
  });
  const parked = { ...downstream, clusters };
  return { ...plan, downstream: parked, managed: managedClusters(parked) };
}

/**
 * Keeps the deployed drain timeout of a pool, if its removal is the pool's only change. Otherwise, `up`
 * would update the pool, and then wait for a worker that is down.
 */
function withDeployedDrains(cluster: DownstreamPlan, stored: KubernetesObject[], warn: WarningLog): DownstreamPlan {
  const keep = (object: KubernetesObject): KubernetesObject => {
    const old = stored.find(({ kind, metadata }) => kind === object.kind && metadata.name === object.metadata.name);
    const path = ["spec", "template", "spec", "deletion"];
    const nodeDrainTimeoutSeconds = valueAt(old, [...path, "nodeDrainTimeoutSeconds"]);
    if (!nodeDrainTimeoutSeconds) return object;
    const kept = structuredClone(object);
    Object.assign(valueAt(kept, path) as object, { nodeDrainTimeoutSeconds });
    if (!isDeepStrictEqual(withoutDefaults(old?.spec, kept.spec), kept.spec)) return object;
    const text = `a worker or a host is down, so the drains of ${object.metadata.name} keep their time limit; when it is back, run \`up\` again`;
    warn(text, { reason: "postponed" });
    return kept;
  };
  return { ...cluster, steps: cluster.steps.map((step) => step.map(keep)) };
}

/** Returns whether a cluster has ever started. If not, its changes are not postponed, because they may repair it. */
function hasWorked({ tenant }: DownstreamPlan, stored: KubernetesObject[]): boolean {
  return stored.some((object) => valueAt(object, ["status", tenant ? "settled" : "initialized"]));
}

/**
 * Returns whether a pool was unavailable or rolling out when its status was stored. That suggests that Pulumi's wait
 * for it has failed, which a program cannot read from the state directly.
 */
function isUnsettled(object: KubernetesObject): boolean {
  const conditions = (valueAt(object, ["status", "conditions"]) ?? []) as ObjectCondition[];
  const isUnmet = ({ type, status }: ObjectCondition) =>
    ["Available=False", "RollingOut=True"].includes(`${type}=${status}`);
  return object.kind === "MachineDeployment" && conditions.some(isUnmet);
}

/** Keeps the deployed pools and templates. The engine would delete those whose names are no longer planned. */
function asDeployed({ tenant, steps }: DownstreamPlan, stored: KubernetesObject[]): Partial<DownstreamPlan> {
  if (tenant) return {};
  const planned = steps.flat();
  const kept = stored.map(({ apiVersion, kind, metadata: { name, namespace, labels }, spec }): KubernetesObject => {
    const next = planned.find((each) => each.kind === kind && each.metadata.name === name);
    const isSame = next && isDeepStrictEqual(withoutDefaults(spec, next.spec), next.spec);
    return isSame ? next : { apiVersion, kind, metadata: next?.metadata ?? { name, namespace, labels }, spec };
  });
  const ofKind = (end: string) => kept.filter(({ kind }) => kind.endsWith(end));
  const [first = [], ...others] = steps.map((step) => step.filter((object) => !definesMachines(object)));
  return {
    unsettled: stored.filter(isUnsettled).map(({ metadata }) => metadata.name),
    steps: [[...first, ...ofKind("Template")], ofKind("ControlPlane"), ofKind("Deployment"), others.flat()].filter(
      (step) => step.length > 0,
    ),
  };
}
