/** Adds to the outcome of a stack what runs in its cluster and in its downstream clusters. */

import { readFile } from "node:fs/promises";
import { expectedDownstreamAddon } from "../../../addons/delivery/expected-addons.ts";
import type { HealthCheck } from "../../../config/health-check.ts";
import { aboutStack } from "../../../config/hint-context.ts";
import { downstreamRollout } from "../../../config/rollout.ts";
import { readLostCauses } from "../../../features/backups/operations/data/lost-causes.ts";
import { backupsIn } from "../../../features/backups/operations/data/record.ts";
import { requireCredential } from "../../../model/credentials.ts";
import type { Deployed } from "../../../model/facts.ts";
import { messageOf } from "../../../model/message.ts";
import { expiringCertificates } from "../../../operations/certificates/expiring-certificates.ts";
import { quickRequests } from "../../../operations/clients/query-cluster.ts";
import { plannedAbsence } from "../../../operations/conditions/conditions.ts";
import { checkCauses } from "../../../operations/health/check-causes.ts";
import { factsOfState } from "../../../operations/health/node-states.ts";
import { quickManagement, readDownstreamCluster } from "../../../operations/managed/running-cluster.ts";
import { clusterInState } from "../../../operations/observed/deployed-nodes.ts";
import { stateOf } from "../../../operations/observed/platform/causes.ts";
import { observePlatformAt, unknownPlatform } from "../../../operations/observed/platform/read.ts";
import { readTalosCauses, withTalosCauses } from "../../../operations/observed/platform/talos-causes.ts";
import type { Cause, PlatformHealth } from "../../../operations/observed/platform/types.ts";
import { readVolumeCauses } from "../../../operations/observed/platform/volume-causes.ts";
import { expectedPlatform } from "../../../program/read/expected-platform.ts";
import { nodesWithVolumes } from "../../../talos/config/planned-volumes.ts";
import { withPrivateFolder } from "../../../util/private-folder.ts";
import { secretsInConfig, secretsInEnvironment } from "../../cluster-state/known-secrets.ts";
import type { EngineStack } from "../../engine/engine.ts";
import { fullName } from "../../project/downstream-names.ts";
import type { ClusterSummary } from "../../summary/stack-summary.ts";
import type { StackRun } from "../stack-run.ts";
import { strandedObjects } from "./stranded-objects.ts";

const silent = "the Kubernetes API does not answer";
const unread = { state: "unknown", reason: "its status in the management cluster cannot be read" } as const;

/** Sets `summary.platform`. @param checks the user's health checks, which then count too */
export async function addPlatform(
  { stack: name, plan, outcome: { summary, conditions = [] } }: StackRun,
  stack: EngineStack,
  deployed: Deployed,
  checks: readonly HealthCheck[] = [],
): Promise<void> {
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
  const items = plan?.backups?.items ?? backupsIn(deployed.outputs?.())?.items;
  const [platform, failed, ofVolumes, lost] = await Promise.all([
    observePlatformAt(summary.kubeconfig, expected, () => secretsOf(stack)),
    checkCauses(summary.kubeconfig, checks, () => secretsOf(stack)),
    readVolumeCauses(cluster, withVolumes.filter(readyAmong(summary.nodes))),
    readLostCauses(cluster, quickRequests(summary.kubeconfig), { cluster: name, items }),
  ]);
  // Without a plan, a silent node may have no volume at all.
  const unmounted = ofVolumes.filter(({ state }) => plan || state !== "unknown");
  summary.platform = withFailed(platform, [...unmounted, ...failed], lost);
}

/** Lost data comes first, because its pods fail too. A cluster that does not answer is only reported once. */
function withFailed(platform: PlatformHealth, failed: Cause[], lost: Cause[]): PlatformHealth {
  const seen = lost.filter(({ state }) => state !== "unknown" || platform.state !== "unknown");
  const causes = [...seen, ...platform.causes, ...failed];
  return { ...platform, causes, state: stateOf(causes) };
}

/**
 * Sets `platform` of each downstream cluster that has machines, and warns of its expiring certificates. Must be called
 * after `reportDownstreamAddons`.
 */
export async function addDownstreamPlatforms(
  run: StackRun,
  stack: EngineStack,
  summary: ClusterSummary,
): Promise<void> {
  const { downstream, config } = run.plan ?? {};
  // Downstream machines only get volumes from patches.
  const hasVolumes = /"(User|Existing)VolumeConfig"/.test(JSON.stringify(config ?? {}));
  const read = async ({
    name,
    nodes = [],
    addons = [],
  }: ClusterSummary["downstream"][number]): Promise<PlatformHealth> => {
    const planned = (downstream?.addons[name] ?? []).map((plan) => ({
      ...expectedDownstreamAddon(plan, config?.downstream?.platform ?? "sveltos"),
      progress: addons.find((each) => each.name === plan.name) ?? unread,
    }));
    const expected = { downstream: name, addons: planned, withControlPlane: true, withCharts: true };
    if (nodes.every(({ state }) => state === "unknown")) return unknownPlatform(expected, silent);
    if (!run.plan) return unknownPlatform(expected, "they are unknown without a valid stack file");
    return withPrivateFolder(async ({ write }) => {
      const cluster = await readDownstreamCluster(quickManagement(summary.release.talos, summary.kubeconfig), name);
      const file = await write("kubeconfig", requireCredential(await cluster.storedKubeconfig?.(), "kubeconfig"));
      const backups = {
        cluster: fullName({ stack: run.stack, cluster: name }),
        items: downstream?.clusters.find((each) => each.name === name)?.backups?.items,
      };
      const [platform, ofTalos, ofVolumes, failed, expiring, lost, stranded] = await Promise.all([
        observePlatformAt(file, expected, () => secretsOf(stack)),
        readTalosCauses(cluster, readyAmong(nodes)),
        readVolumeCauses(cluster, hasVolumes ? nodes.map((node) => node.name).filter(readyAmong(nodes)) : []),
        checkCauses(file, downstreamRollout(config, name).healthChecks, () => secretsOf(stack)),
        expiringCertificates(file, downstream?.addons[name] ?? []),
        readLostCauses(cluster, quickRequests(file), backups),
        strandedObjects(file, downstream?.addons[name] ?? []),
      ]);
      run.outcome.warnings.push(...[...expiring, ...stranded].map((text) => `downstream cluster ${name}: ${text}`));
      return withTalosCauses(withFailed(platform, [...ofVolumes, ...failed], lost), ofTalos);
    }).catch((error: unknown) => unknownPlatform(expected, messageOf(error)));
  };
  const readings = summary.downstream
    .filter(({ machines }) => machines?.total)
    .map(async (entry) => {
      const name = fullName({ stack: run.stack, cluster: entry.name });
      entry.platform = await aboutStack({ name, hasArguments: false }, () => read(entry));
    });
  await Promise.all(readings);
}

export function readyAmong(nodes: readonly { name: string; state: string }[]): (node: string) => boolean {
  return (node) => nodes.some(({ name, state }) => name === node && factsOfState(state).isReady);
}

const knownSecrets = new WeakMap<EngineStack, Promise<string[]>>();

/** Returns the values that no text from the cluster of a stack may contain. */
export function secretsOf(stack: EngineStack): Promise<string[]> {
  // Skip short values. If one were hidden inside a well-known word, readers could guess it from the gap.
  const ofEnvironment = secretsInEnvironment(process.env).filter(({ length }) => length >= 8);
  const found = knownSecrets.get(stack) ?? secretsInConfig(stack).then((own) => [...own, ...ofEnvironment]);
  knownSecrets.set(stack, found);
  return found;
}
