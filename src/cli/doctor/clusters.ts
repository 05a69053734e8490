/** Runs the checks of each cluster that need more than Orrery's own access to Proxmox VE. */

import { orrery } from "../../config/command-name.ts";
import { clusterKey, locate, type Problem, sharedKey, stackFileName } from "../../config/index.ts";
import { emptyPatches } from "../../config/patch-sources.ts";
import { messageOf } from "../../model/message.ts";
import { extensionHazards, repeatedDevices } from "../../program/guards/shared/repeated-entries.ts";
import { sharedStack } from "../../program/names.ts";
import type { ClusterPlan } from "../../program/plan/plan.ts";
import {
  type CheckResult,
  type Diagnosis,
  error,
  findingOf,
  type Get,
  type Planned,
  resultOf,
  skipped,
  warning,
} from "./findings.ts";
import { checkNames } from "./names.ts";
import {
  checkClients,
  checkDeployed,
  checkDomain,
  checkFrr,
  checkGateway,
  checkRepository,
  isDeployed,
} from "./platform.ts";
import { tokensOf } from "./pod-tokens.ts";
import type { Probes } from "./probes.ts";
import { titleOf } from "./steps.ts";
import { checkCertificates, checkTokens, type TokenAccess } from "./tokens.ts";

export interface Access {
  /** Undefined in the lab, which has no DNS servers, routers or further tokens. */
  probes: Probes | undefined;
  /** Undefined if the API cannot be used. */
  api: ({ get: Get } & TokenAccess) | undefined;
  secretOf(stack: string, key: string): Promise<string | undefined>;
}

type Check = (plan: ClusterPlan, stack: string) => Diagnosis[] | Promise<Diagnosis[]>;

export async function checkClusters(planned: Planned, { probes, api, secretOf }: Access): Promise<CheckResult[]> {
  const plans = Object.entries(planned.plans);
  const managers = plans.filter(([, { downstream }]) => downstream);
  const run = async (name: string, selected: typeof plans, check: Check | undefined): Promise<CheckResult> => {
    if (!check) return skipped(name, probes ? "needs the API" : "not part of the lab");
    const failed = (reason: unknown) => [warning(`the check failed: ${messageOf(reason)}`, "run it again")];
    const findings = selected.map(async ([stack, plan]) => check(plan, stack));
    return resultOf(name, (await Promise.all(findings.map((each) => each.catch(failed)))).flat());
  };
  // `up` only refuses these settings and names for a new cluster.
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
  if (managers.length === 0) return Promise.all([...settings, names, ...(withTokens.length > 0 ? [tokens] : [])]);
  const running = managers.filter(([, plan]) => api && isDeployed(plan, api.guests));
  const [waiting] = managers.find((manager) => api && !running.includes(manager)) ?? [];
  const afterUp = (name: string, check: Check | undefined) =>
    waiting && running.length === 0
      ? skipped(name, `${waiting} is not deployed; run \`${orrery("up")}\`, ${titleOf("deploy")}`)
      : run(name, running, api && check);
  return Promise.all([
    ...settings,
    names,
    run("domain", managers, probes && checkDomain),
    run("certificates", managers, probes && ((plan) => checkCertificates(plan, probes.certificate))),
    tokens,
    run("FRR", managers, online && ((plan) => checkFrr(plan, api.get))),
    run("router", managers, probes && ((plan) => checkGateway(plan, probes.port))),
    run("repository", managers, probes && ((plan) => checkRepository(plan, probes.files))),
    afterUp("services", probes && ((plan) => checkDeployed(plan, probes))),
    afterUp("login", checkClients),
  ]);
}
