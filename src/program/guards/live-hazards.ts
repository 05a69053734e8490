/**
 * Refuses changes whose harm depends on the running cluster ("hazards"). Each check only queries the cluster if the
 * plan can cause that harm.
 */

import { isNetworkObject } from "../../addons/plan/network-installers.ts";
import { describe } from "../../config/index.ts";
import type { Deployed } from "../../model/facts.ts";
import { type Finding, finding, warnings } from "../../model/findings.ts";
import type { Hazard } from "../../model/hazard.ts";
import { known, type Observation } from "../../model/observation.ts";
import { type LiveFacts, liveFacts } from "../../operations/guards/live-facts.ts";
import { releaseOf } from "../../operations/observed/storage/claimed-volumes.ts";
import type { Objects } from "../charts/delivered-addons.ts";
import { splitHazards } from "../plan/guards/hazards.ts";
import { possiblePlugins, runningChartProblem } from "../plan/guards/network/cni-change.ts";
import { schedulingWarnings } from "../plan/guards/settings/immutable-settings.ts";
import { settingsRefusal } from "../plan/guards/settings/settings-verdict.ts";
import type { ClusterPlan } from "../plan/plan.ts";
import { featureChecks, type HazardCheck } from "./feature-checks.ts";
import { dnsOwnerHazards } from "./network/dns-owner.ts";
import { podFamilyHazards } from "./network/pod-ip-families.ts";

const firstWorkerHazards: HazardCheck = async ({ config, facts }, deployed, live) => {
  if (facts.podsOnControlPlanes || schedulingWarnings(deployed, config, facts.nodes).length === 0) return known([]);
  const claims = await live.claimsOnControlPlanes();
  if (!claims.isKnown) return claims;
  const problem = {
    path: "machine.scheduleOnControlPlanes",
    message: `becomes false with the first workers, so the pods of ${claims.value.join(", ")} could not start again: their volumes are on control plane nodes`,
    hint: "set it to true, or to false to confirm the change",
  };
  return known(claims.value.length > 0 ? [{ problem, isNew: true }] : []);
};

const unknownPluginHazards: HazardCheck = async ({ config, addons }, deployed, live) => {
  const charts = possiblePlugins(deployed, config, addons);
  if (charts.length === 0) return known([]);
  const workloads = await live.workloads();
  if (!workloads.isKnown) return workloads;
  const plugins = workloads.value.filter((each) => isNetworkObject(each, false));
  return known(
    charts
      .filter(({ addon }) => plugins.some((each) => releaseOf(each) === addon))
      .map((chart) => ({ problem: runningChartProblem(chart), isNew: true })),
  );
};

const checks: Record<string, HazardCheck> = {
  "whether a removed chart is the network plugin": unknownPluginHazards,
  "the pod ranges of the nodes before Cilium gets another address family": podFamilyHazards,
  "the volumes on control plane nodes before the first workers join": firstWorkerHazards,
  "the owner of the DNS records": dnsOwnerHazards,
};

export async function checkLiveHazards(
  stack: string,
  plan: ClusterPlan,
  deployed: Deployed,
  isPreview: boolean,
  live: LiveFacts = liveFacts(plan.facts.name, deployed, isPreview ? 15 : 60),
): Promise<Finding[]> {
  if (!deployed.isBootstrapped) return [];
  const all = [checks, ...featureChecks().map(({ hazards = {} }) => hazards)];
  return findingsOf(stack, all, (check) => check(plan, deployed, live));
}

/**
 * Runs the checks whose earlier settings only the repository shows.
 * @param inGit objects that `render` last wrote to Git
 */
export async function checkRenderedHazards(
  plan: ClusterPlan,
  deployed: Deployed,
  inGit: Objects,
  live: LiveFacts = liveFacts(plan.facts.name, deployed, 60),
): Promise<Finding[]> {
  if (!deployed.isBootstrapped) return [];
  const all = featureChecks().map(({ renderedHazards = {} }) => renderedHazards);
  return findingsOf(plan.facts.name, all, (check) => check(plan, deployed, live, inGit));
}

async function findingsOf(
  stack: string,
  tables: Record<string, HazardCheck>[],
  ask: (check: HazardCheck) => Promise<Observation<Hazard[]>>,
): Promise<Finding[]> {
  const entries = tables.flatMap((table) => Object.entries(table));
  const found = await Promise.all(entries.map(async ([subject, check]) => ({ subject, seen: await ask(check) })));
  const { refused, tolerated } = splitHazards(found.flatMap(({ seen }) => (seen.isKnown ? seen.value : [])));
  const hint = "make this change while the cluster is available";
  const unknowns = found.flatMap(({ subject, seen }) =>
    seen.isKnown
      ? []
      : finding.unknown(describe({ path: "", message: `cannot check ${subject}: ${seen.reason}`, hint })),
  );
  return [...settingsRefusal(stack, refused), ...warnings(...tolerated.map(describe)), ...unknowns];
}
