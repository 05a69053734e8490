/** Lists the upgrades in a plan that cannot be undone, because Orrery would refuse the downgrade. Pure functions. */

import { providerNamed } from "../../../addons/versions/providers.ts";
import { refusedStep } from "../../../addons/versions/upgrade-rules.ts";
import { compareVersions } from "../../../config/compatibility.ts";
import { stackFileName } from "../../../config/index.ts";
import type { Canaries } from "../../../model/canaries.ts";
import type { Deployed, Versions } from "../../../model/facts.ts";
import type { Objects } from "../../charts/delivered-addons.ts";
import { imageSteps } from "../../charts/image-steps.ts";
import { type ChartsPlan, chartKey, oneOfEachGroup, plannedCharts, versionEdit } from "../../charts/planned-charts.ts";
import { changedCharts, storedCharts, type VersionOf } from "../../charts/stored-charts.ts";
import { sharedStack } from "../../names.ts";
import type { ClusterPlan } from "../../plan/cluster-plan.ts";
import { stepProblem } from "../../plan/guards/upgrades/version-changes.ts";
import { deliveredIn } from "../../read/delivered.ts";
import { featureChecks } from "../feature-checks.ts";

/** The versions before a change, from the state or from rendered files. */
export interface EarlierVersions extends Pick<Deployed, "downstream" | "canaries"> {
  /** @default the cluster's own nodes are not compared */
  release?: Versions;
  charts: VersionOf;
  /** @default images are not compared */
  objects?: Objects;
}

export function versionsInState(deployed: Deployed): EarlierVersions {
  return { ...deployed, charts: storedCharts(deployed), objects: deliveredIn(deployed)() };
}

/** Returns a sentence for each step. @param canaries nodes that get a newer Talos than the plan has */
export function irreversibleSteps(plan: ClusterPlan, before: EarlierVersions, canaries?: Canaries): string[] {
  const managed = featureChecks()
    .flatMap((feature) => feature.systems?.(plan) ?? [])
    .flatMap(([name, next]) => systemSteps(name, before.downstream?.get(name), next));
  const images = imageSteps(plan, before.objects ?? []).flatMap((step) => {
    const { from, to, isUpgrade, releasePath } = step;
    const edit = `${releasePath} to "${from}" in ${stackFileName(sharedStack)}`;
    return isUpgrade ? `${stepText(`image ${chartKey(step)}`, from, to)}; to postpone it, set ${edit}` : [];
  });
  return [...ownSteps(plan, before, canaries), ...managed, ...chartSteps(plan, before), ...images];
}

function ownSteps({ facts }: ChartsPlan, before: EarlierVersions, canaries?: Canaries): string[] {
  if (!before.release || !canaries) return systemSteps(facts.name, before.release, facts.release);
  // Only canaries in the control plane count, because workers can be rolled back from the canaries' version.
  const ofControlPlanes = (release: Versions, ahead?: Canaries): Versions =>
    ahead && facts.nodes.some(({ name, role }) => role !== "worker" && ahead.nodes.includes(name))
      ? { ...release, talos: ahead.release.talos }
      : release;
  const [from, to] = [ofControlPlanes(before.release, before.canaries), ofControlPlanes(facts.release, canaries)];
  return systemSteps(facts.name, from, to);
}

function systemSteps(cluster: string, before?: Versions, next?: Versions): string[] {
  const names = { talos: "Talos", kubernetes: "Kubernetes" };
  return (["talos", "kubernetes"] as const).flatMap((part) => {
    const [from, to] = [before?.[part], next?.[part]];
    if (!from || !to || compareVersions(to, from) <= 0 || !stepProblem(cluster, part, to, from)) return [];
    return stepText(`${names[part]} in ${cluster}`, from, to);
  });
}

function chartSteps(plan: ChartsPlan, { charts }: EarlierVersions): string[] {
  return oneOfEachGroup(changedCharts(plannedCharts(plan), charts)).flatMap((each) => {
    const { addon, from, chart } = each;
    const back = refusedStep(addon, chart.version, from);
    if (!back || back.between) return [];
    const subject = `${providerNamed(addon) ? "provider" : "add-on"} ${chartKey(each)}`;
    return `${stepText(subject, from, chart.version)}; to postpone it, set ${versionEdit(each, from)}`;
  });
}

function stepText(subject: string, from: string, to: string): string {
  return `${subject}: the upgrade from ${from} to ${to} cannot be undone`;
}
