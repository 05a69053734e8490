/** Lists the objects that the health check expects in a cluster for each add-on, depending on its delivery. */
import { isDeepStrictEqual } from "node:util";
import { builtInFiles } from "../../catalogue/index.ts";
import type { ExpectedAddon, ObjectName } from "../../operations/observed/platform/types.ts";
import { type AddonPlan, deployments, type Workload } from "../addon.ts";
import { deliveryNamed } from "./delivery.ts";

export function expectedAddon(plan: AddonPlan): ExpectedAddon {
  const { name, delivery, chart, fromGit, provides } = plan;
  return {
    name,
    delivery,
    chart,
    fromGit,
    namespace: plan.namespace.name,
    objects: [...(chart ? engineReports(name, delivery) : []), ...plan.objectsBefore, ...plan.objects],
    optional: (fromGit && deliveryNamed(delivery).gitReports?.(name)) || [],
    workloads: chart ? workloadNames(knownWorkloads(name, plan.workloads), plan.namespace.name) : [],
    isBuiltIn: builtInFiles().has(name),
    isBase: provides.includes("cni") || provides.includes("dns"),
  };
}

/**
 * Returns the object in which Argo CD, Flux or Sveltos reports on the chart of an add-on; none for the delivery
 * `direct`.
 */
export function engineReports(addon: string, delivery: string): ObjectName[] {
  const report = deliveryNamed(delivery).chartReport?.(addon);
  return report ? [report] : [];
}

/**
 * Returns the workloads that an add-on is known to have. For a site's own add-on, the default of one Deployment is only
 * a guess and is ignored, because its chart may have no workload.
 */
export function knownWorkloads(addon: string, workloads: Workload[]): Workload[] {
  return isDeepStrictEqual(workloads, deployments(addon)) && !builtInFiles().has(addon) ? [] : workloads;
}

export function workloadNames(workloads: readonly Workload[], usual: string | undefined): ObjectName[] {
  return workloads.map(({ kind, name, namespace = usual }) => objectName("apps/v1", kind, name, namespace));
}

function objectName(apiVersion: string, kind: string, name: string, namespace: string | undefined): ObjectName {
  return { apiVersion, kind, metadata: { name, namespace } };
}
