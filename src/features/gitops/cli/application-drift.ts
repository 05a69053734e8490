import { engineNamespace } from "../../../addons/argocd.ts";
import type { ChartCheck } from "../../../cli/run/status/chart-check.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import type { ClusterPlan } from "../../../program/plan/plan.ts";
import { readApplications } from "../operations/argocd-status.ts";

/** Compares the charts that Argo CD delivers. It reads the Applications of all clusters in one request. */
export function applicationCheck(plan: ClusterPlan, kubeconfig: () => Promise<string>): ChartCheck {
  let applications: Promise<object[]> | undefined;
  return {
    async compare(addons, cluster, report) {
      const byArgo = addons.filter(
        ({ chart, delivery }) => chart && (cluster ? plan.config.downstream?.platform : delivery) === "argocd",
      );
      for (const addon of byArgo) {
        applications ??= kubeconfig().then(readApplications);
        for (const text of outOfSync(await applications, cluster ? `${cluster}-${addon.name}` : addon.name))
          report(addon, text);
      }
      return byArgo;
    },
  };
}

/** Argo CD keeps no record of Helm. It compares the objects itself, and restores them unless it is paused or fails. */
export function outOfSync(applications: readonly object[], application: string): string[] {
  const found = applications.find(
    (each) =>
      valueAt(each, ["metadata", "name"]) === application &&
      valueAt(each, ["metadata", "namespace"]) === engineNamespace,
  );
  const resources = (valueAt(found, ["status", "resources"]) ?? []) as Record<string, unknown>[];
  return resources
    .filter(({ status, hook, requiresPruning }) => status === "OutOfSync" && !hook && !requiresPruning)
    .map(
      ({ kind, namespace, name }) =>
        `${kind} ${namespace ? `${namespace}/` : ""}${name} is out of sync; check the Application ${application} in Argo CD`,
    );
}
