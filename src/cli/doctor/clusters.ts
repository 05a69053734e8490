/** Runs the checks of each cluster that need more than Orrery's own access to Proxmox VE. */

import { clusterKey, locate, type Problem, sharedKey, stackFileName } from "../../config/index.ts";
import { emptyPatches } from "../../config/patch-sources.ts";
import { messageOf } from "../../model/message.ts";
import { extensionHazards, repeatedDevices } from "../../program/guards/shared/repeated-entries.ts";
import { sharedStack } from "../../program/names.ts";
import type { Guest } from "../../program/plan/guards/proxmox/vm-id-conflicts.ts";
import type { ClusterPlan } from "../../program/plan/plan.ts";
import type { Access, Check } from "./access.ts";
import { checkFeatures } from "./doctor.ts";
import { type CheckResult, error, findingOf, type Planned, resultOf, skipped, warning } from "./findings.ts";
import { checkNames } from "./names.ts";
import { tokensOf } from "./pod-tokens.ts";
import { checkTokens } from "./tokens.ts";

export function isDeployed({ facts }: ClusterPlan, guests: readonly Guest[]): boolean {
  return facts.nodes.some(({ name, vm }) => guests.some((guest) => guest.vmId === vm?.vmId && guest.name === name));
}

export async function checkClusters(planned: Planned, { probes, api, secretOf }: Access): Promise<CheckResult[]> {
  const plans = Object.entries(planned.plans);
  const run = async (name: string, selected: typeof plans, check: Check | undefined): Promise<CheckResult> => {
    if (!check) return skipped(name, probes ? "needs the API" : "not part of the lab");
    const failed = (reason: unknown) => [warning(`the check failed: ${messageOf(reason)}`, "run it again")];
    const findings = selected.map(async ([stack, plan]) => check(plan, stack));
    return resultOf(name, (await Promise.all(findings.map((each) => each.catch(failed)))).flat());
  };
  // These findings are only errors for a new cluster, because `up` tolerates them in a deployed one.
  const severityFor = (plan: ClusterPlan) =>
    api && plan.facts.nodes.every(({ vm }) => vm) && !isDeployed(plan, api.guests) ? error : warning;
  const harmful = plans.flatMap(([stack, plan]) =>
    locate(plan.tolerated ?? [], stackFileName(stack), clusterKey)
      .map(findingOf)
      .map(({ message, fix }) => severityFor(plan)(message, fix)),
  );
  const { shared, clusters } = planned.files;
  const isNewSite =
    plans.length > 0 &&
    Object.keys(clusters).every((stack) => stack in planned.plans) &&
    plans.every(([, plan]) => severityFor(plan) === error);
  const ofShared = (problems: Problem[], severity: typeof error) =>
    locate(problems, stackFileName(sharedStack), sharedKey)
      .map(findingOf)
      .map(({ message, fix }) => severity(message, fix));
  const extensions = extensionHazards(shared.releases, {}).map(({ problem }) => problem);
  harmful.push(...ofShared(extensions, isNewSite ? error : warning), ...ofShared(repeatedDevices(shared), warning));
  for (const [stack, config] of Object.entries(clusters)) {
    const empty = locate(emptyPatches(config), stackFileName(stack), clusterKey).map(findingOf);
    harmful.push(...empty.map(({ message, fix }) => warning(message, fix)));
  }
  const settings = harmful.length > 0 ? [resultOf("settings", harmful)] : [];
  const names = run("names", plans, async (plan) => {
    const known = (plan.nameWarnings ?? []).map((text) =>
      severityFor(plan)(text, "correct the DNS servers in the stack files"),
    );
    return known.length > 0 || !probes ? known : checkNames(plan, planned, probes.ask);
  });
  const online = probes && api;
  const withTokens = plans.filter(([, plan]) => tokensOf(plan).length > 0);
  const tokens = run(
    "other tokens",
    withTokens,
    online && ((_, stack) => checkTokens(planned, stack, (key) => secretOf(stack, key), api)),
  );
  const added = await checkFeatures((part) => part.checkClusters?.(planned, { probes, api, secretOf, run, tokens }));
  const ofTokens = await tokens;
  return [
    ...settings,
    await names,
    ...(withTokens.length > 0 && !added.includes(ofTokens) ? [ofTokens] : []),
    ...added,
  ];
}
