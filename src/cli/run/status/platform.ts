/** Checks the health of a cluster's add-ons and volumes for the summaries of `status` and `up`. */

import { readFile } from "node:fs/promises";
import type { HealthCheck } from "../../../config/health-check.ts";
import type { Deployed } from "../../../model/facts.ts";
import { LiveCluster, quick } from "../../../operations/clients/live-cluster.ts";
import type { SharedAnswers } from "../../../operations/clients/shared-answers.ts";
import { plannedAbsence } from "../../../operations/conditions/conditions.ts";
import { checkCauses } from "../../../operations/health/check-causes.ts";
import { factsOfState } from "../../../operations/health/node-states.ts";
import { clusterInState } from "../../../operations/observed/deployed-nodes.ts";
import { stateOf } from "../../../operations/observed/platform/causes.ts";
import { observePlatform, unknownPlatform } from "../../../operations/observed/platform/read.ts";
import type { Cause, PlatformHealth } from "../../../operations/observed/platform/types.ts";
import { readVolumeCauses } from "../../../operations/observed/platform/volume-causes.ts";
import { expectedPlatform } from "../../../program/read/expected-platform.ts";
import { nodesWithVolumes } from "../../../talos/config/planned-volumes.ts";
import { secretsInConfig, secretsInEnvironment } from "../../cluster-state/known-secrets.ts";
import type { EngineStack } from "../../engine/engine.ts";
import type { StackRun } from "../stack-run.ts";
import { statusOfFeatures } from "./feature-status.ts";

export const silent = "the Kubernetes API does not answer";

/**
 * Sets `summary.platform`.
 * @param checks the user's health checks, which then count too
 * @param answers shared with other checks. @default every request goes to the cluster
 */
export async function addPlatform(
  run: StackRun,
  stack: EngineStack,
  deployed: Deployed,
  checks: readonly HealthCheck[] = [],
  answers?: SharedAnswers,
): Promise<void> {
  const { plan } = run;
  const { summary, conditions = [] } = run.outcome;
  if (summary?.kind !== "cluster") return;
  const absentNodes = summary.nodes.flatMap(({ name, offline }) =>
    offline || plannedAbsence(conditions, name) ? name : [],
  );
  const expected = { ...expectedPlatform(deployed, plan?.addons), absentNodes, withControlPlane: true };
  if (summary.nodes.every(({ state, offline }) => offline || state === "unknown")) {
    summary.platform = unknownPlatform(expected, silent);
    return;
  }
  const withVolumes = plan ? nodesWithVolumes(plan) : [...deployed.nodes.keys()];
  // `up` reads the state without its secrets.
  const cluster = { ...clusterInState(deployed), talosconfig: () => readFile(summary.talosconfig, "utf8") };
  const kubectl = answers?.kubectl ?? LiveCluster.atFile(summary.kubeconfig, quick).kubectl;
  const [platform, failed, ofVolumes, ...lost] = await Promise.all([
    observePlatform(kubectl, { ...expected, hasSharedLists: answers !== undefined }, () => secretsOf(stack)),
    checkCauses(summary.kubeconfig, checks, () => secretsOf(stack)),
    readVolumeCauses(cluster, withVolumes.filter(readyAmong(summary.nodes))),
    ...statusOfFeatures().map((part) => part.losses?.(run, deployed, cluster, { kubectl }) ?? []),
  ]);
  // Without a plan, all nodes were asked, so a node that does not answer may have no user volume at all.
  const unmounted = ofVolumes.filter(({ state }) => plan || state !== "unknown");
  summary.platform = withFailed(platform, [...unmounted, ...failed], lost.flat());
}

/**
 * Adds causes to the health of the add-ons. Lost data comes first, because it also makes pods fail. If the cluster does
 * not answer, the failed check for lost data is not reported separately.
 */
export function withFailed(platform: PlatformHealth, failed: Cause[], lost: Cause[]): PlatformHealth {
  const seen = lost.filter(({ state }) => state !== "unknown" || platform.state !== "unknown");
  const causes = [...seen, ...platform.causes, ...failed];
  return { ...platform, causes, state: stateOf(causes) };
}

export function readyAmong(nodes: readonly { name: string; state: string }[]): (node: string) => boolean {
  return (node) => nodes.some(({ name, state }) => name === node && factsOfState(state).isReady);
}

const knownSecrets = new WeakMap<EngineStack, Promise<string[]>>();

/** Returns the secret values of a stack, which must be redacted in any text from its cluster. */
export function secretsOf(stack: EngineStack): Promise<string[]> {
  // Skip short values. If one were hidden inside a well-known word, readers could guess it from the gap.
  const ofEnvironment = secretsInEnvironment(process.env).filter(({ length }) => length >= 8);
  const found = knownSecrets.get(stack) ?? secretsInConfig(stack).then((own) => [...own, ...ofEnvironment]);
  knownSecrets.set(stack, found);
  return found;
}
