/** Reads the add-ons and the health checks of a staging cluster, together with its downstream clusters. */
import type { HealthCheck } from "../../../config/health-check.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import type { Deployed } from "../../../model/facts.ts";
import { messageOf } from "../../../model/message.ts";
import { ClusterTools } from "../../../operations/clients/cluster-tools.ts";
import { type Kubectl, kubectlFor } from "../../../operations/clients/kubectl.ts";
import { Recovery } from "../../../operations/health/recovery.ts";
import { readCredentials } from "../../../operations/managed/running-cluster.ts";
import { clusterInState } from "../../../operations/observed/deployed-nodes.ts";
import { foreignText } from "../../../operations/observed/platform/foreign-text.ts";
import { observePlatform } from "../../../operations/observed/platform/read.ts";
import type { ExpectedAddon, ExpectedPlatform } from "../../../operations/observed/platform/types.ts";
import { describeUnmet } from "../../../util/wait.ts";
import { readUnfinishedDeliveries, type UnfinishedDelivery } from "./unfinished-deliveries.ts";

const timeoutMs = 60_000;

/** Returns why a change of some add-ons must wait; undefined if it need not. */
export type StagingProblem = (addons: readonly string[]) => string | undefined;

/**
 * Observes the health of a staging cluster's add-ons.
 * A failed health check, or a cluster that does not answer, holds back every change.
 * @param addonsOf returns the add-ons to check in a downstream cluster. Without any, that cluster is not read
 */
export async function observeStaging(
  name: string,
  deployed: Deployed,
  own: ExpectedPlatform,
  addonsOf: (downstream: string) => ExpectedAddon[],
): Promise<StagingProblem> {
  const signal = AbortSignal.timeout(timeoutMs);
  const secrets = secretsIn(deployed);
  const { line } = foreignText(secrets);
  const problems = new Map<string, string>();
  const read = async (place: string, kubectl: Kubectl, expected: ExpectedPlatform): Promise<void> => {
    for (const addon of (await observePlatform(kubectl, { ...expected, withCharts: true }, async () => secrets))
      .addons) {
      if (addon.state === "ready" || problems.has(addon.name)) continue;
      problems.set(addon.name, `add-on ${addon.name} is not ready in cluster ${place}: ${addon.reason}`);
    }
  };
  try {
    return await new ClusterTools(clusterInState(deployed, name), signal).use<StagingProblem>(async (tools) => {
      const { kubectl } = await tools.kubectl();
      const healthChecks = deployed.outputs?.().healthChecks as HealthCheck[] | undefined;
      const unmet = (await new Recovery({ healthChecks, cluster: {} }).reasons(kubectl)).map(describeUnmet);
      if (unmet.length > 0) return () => `a health check of cluster ${name} fails: ${line(unmet.join("; "))}`;
      await read(name, kubectl, own);
      let unfinished: UnfinishedDelivery | undefined;
      for (const downstream of downstreamNames(deployed)) {
        const [place, addons] = [`${name}/${downstream}`, addonsOf(downstream)];
        if (addons.length === 0) continue;
        try {
          const file = await tools.write(
            `${downstream}.yaml`,
            await readCredentials(kubectl, downstream, "kubeconfig"),
          );
          await read(place, kubectlFor(file, signal), { downstream, addons });
          unfinished ??= await readUnfinishedDeliveries(kubectl);
          for (const { name: addon } of addons.filter((each) => !problems.has(each.name))) {
            const reason = unfinished(downstream, addon);
            if (reason) problems.set(addon, `add-on ${addon} has not reached cluster ${place}: ${line(reason)}`);
          }
        } catch (error) {
          for (const addon of addons)
            problems.set(addon.name, `cluster ${place} is not available: ${line(messageOf(error))}`);
        }
      }
      return (addons) => addons.map((addon) => problems.get(addon)).find(Boolean);
    });
  } catch (error) {
    return () => `cluster ${name} is not available: ${line(messageOf(error))}`;
  }
}

/**
 * Returns the downstream clusters that a stack creates itself or through Git. The latter have no resources in the state.
 * Clusters that are left to tenants are omitted, because they may not exist.
 */
function downstreamNames({ downstream, outputs }: Deployed): Set<string> {
  const listed = (valueAt(outputs?.(), ["downstream", "clusters"]) ?? []) as string[];
  const isOfTenant = (name: string): boolean => valueAt(outputs?.(), ["tenantClusters", name]) !== undefined;
  return new Set([...(downstream?.keys() ?? []), ...listed.filter((name) => !isOfTenant(name))]);
}

/**
 * Returns the values to hide in messages. They come from the Secrets in the staging stack's state, because its
 * configuration cannot be read from here. Short values are skipped, because they are usually names or flags.
 */
function secretsIn({ resources }: Deployed): string[] {
  return (resources?.() ?? [])
    .flatMap(({ outputs }) => (outputs.kind === "Secret" ? Object.values(outputs.data ?? {}) : []))
    .map((value) => Buffer.from(String(value), "base64").toString())
    .filter((value) => value.length >= 8);
}
