/**
 * An Application for each workload ignores the kustomization of the whole folder. The program cannot read Git, so it
 * asks Argo CD whether there is one. An agent copies its Applications to the management cluster.
 */

import { appsLayoutOf } from "../../../config/downstream.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import { describeAcceptance } from "../../../model/answers.ts";
import type { Deployed } from "../../../model/facts.ts";
import type { Hazard } from "../../../model/hazard.ts";
import { known, type Observation } from "../../../model/observation.ts";
import type { LiveFacts } from "../../../operations/guards/live-facts.ts";
import { type Objects, objectsOfAddon } from "../../../program/charts/delivered-addons.ts";
import type { ClusterPlan } from "../../../program/plan/cluster-plan.ts";
import { layoutRisk, missingConsent } from "../../../program/plan/guards/one-run-risks.ts";
import { deliveredIn } from "../../../program/read/delivered.ts";
import { storedGuardSettings } from "../../../program/read/guard-settings.ts";
import { appsOf } from "../plan/implied-addons.ts";

/** @param inGit the objects of the last rendering, which the state lacks. @default it has them all */
export async function appsLayoutHazards(
  { config: { downstream, acceptRisks } }: ClusterPlan,
  deployed: Deployed,
  live: LiveFacts,
  inGit?: Objects,
): Promise<Observation<Hazard[]>> {
  if (!downstream) return known([]);
  const stored = storedGuardSettings(deployed.resources);
  const riskOf = (cluster: string) => missingConsent(layoutRisk(cluster), { acceptRisks }, stored);
  const switching = Object.entries(downstream.clusters).filter(
    ([name, cluster]) =>
      appsOf(cluster, downstream) &&
      appsLayoutOf(cluster, downstream) === "workloads" &&
      riskOf(name) !== undefined &&
      hasSingleApplication(name, [...deliveredIn(deployed)(), ...(inGit ?? [])]),
  );
  if (switching.length === 0) return known([]);
  const applications = await live.applications();
  if (!applications.isKnown) return applications;
  const kustomized = applications.value.filter(({ status }) => valueAt(status, ["sourceType"]) === "Kustomize");
  return known(
    switching.flatMap(([name, { appsLayout }]) => {
      if (!kustomized.some(({ metadata }) => metadata.name === `${name}-apps`)) return [];
      const problem = {
        path: appsLayout ? `downstream.clusters.${name}.appsLayout` : "downstream.appsLayout",
        message: `would make Argo CD ignore the kustomization.yaml of clusters/${name}, and apply the workloads without its namespace, patches and images`,
        hint: `move everything but its list of resources into the workloads, push that, and ${describeAcceptance(riskOf(name) ?? "")}`,
      };
      return { problem, isNew: true };
    }),
  );
}

/** Only the generator of that layout looks for this file. In a shared profile, the cluster's name is a template. */
function hasSingleApplication(cluster: string, objects: Objects): boolean {
  const pushed = objects.filter(({ metadata }) => metadata?.name === "downstream-apps");
  const ofAgent = (["-values", "-objects"] as const).flatMap((suffix) =>
    objectsOfAddon(objects, { addon: "argocd", cluster }, suffix),
  );
  return (
    JSON.stringify(pushed).includes(`clusters/${cluster}/kustomization.yaml`) ||
    JSON.stringify(ofAgent).includes("/kustomization.yaml")
  );
}
