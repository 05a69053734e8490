/**
 * Reads the add-ons and the health checks of a staging cluster, whose problems hold back changes of the cluster that
 * follows it.
 */
import type { HealthCheck } from "../../config/health-check.ts";
import type { Deployed } from "../../model/facts.ts";
import { messageOf } from "../../model/message.ts";
import { describeUnmet } from "../../util/wait.ts";
import type { Kubectl } from "../clients/kubectl.ts";
import { LiveCluster } from "../clients/live-cluster.ts";
import { Recovery } from "../health/recovery.ts";
import { clusterInState } from "../observed/deployed-nodes.ts";
import { foreignText } from "../observed/platform/foreign-text.ts";
import { observePlatform } from "../observed/platform/read.ts";
import type { ExpectedPlatform } from "../observed/platform/types.ts";

const timeoutMs = 60_000;

/** Returns why a change of some add-ons must wait; undefined if it need not. */
export type StagingProblem = (addons: readonly string[]) => string | undefined;

/** A staging cluster that is being read. */
export interface Staging {
  name: string;
  deployed: Deployed;
  kubectl: Kubectl;
  signal: AbortSignal;
  /** Why the change of an add-on must wait, by its name. */
  problems: Map<string, string>;
  /** Adds the problems of the add-ons in a cluster. */
  read: (place: string, kubectl: Kubectl, expected: ExpectedPlatform) => Promise<void>;
  /** Escapes a text from a cluster, and hides the secrets in it. */
  line: (text: string) => string;
}

/**
 * Observes the health of a staging cluster's add-ons.
 * A failed health check, or a cluster that does not answer, holds back every change.
 * @param observeManaged adds the problems of the downstream clusters that the staging cluster manages
 */
export async function observeStaging(
  name: string,
  deployed: Deployed,
  own: ExpectedPlatform,
  observeManaged: (staging: Staging) => Promise<void>,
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
    const live = new LiveCluster(clusterInState(deployed, name), { signal });
    const { kubectl } = live;
    // Fail here if Talos does not answer, because `read` would only report problems of single add-ons.
    await live.kubeconfig();
    const healthChecks = deployed.outputs?.().healthChecks as HealthCheck[] | undefined;
    const unmet = (await new Recovery({ healthChecks, cluster: {} }).reasons(kubectl)).map(describeUnmet);
    if (unmet.length > 0) return () => `a health check of cluster ${name} fails: ${line(unmet.join("; "))}`;
    await read(name, kubectl, own);
    await observeManaged({ name, deployed, kubectl, signal, problems, read, line });
    return (addons) => addons.map((addon) => problems.get(addon)).find(Boolean);
  } catch (error) {
    return () => `cluster ${name} is not available: ${line(messageOf(error))}`;
  }
}

/**
 * Returns the values to hide in messages. They come from the Secrets in the staging stack's state, because its
 * configuration cannot be read from here. Short values are skipped, because they are usually names or flags.
 */
function secretsIn({ resources }: Deployed): string[] {
  return resources
    .objects()
    .flatMap(({ kind, data }) => (kind === "Secret" ? Object.values(data ?? {}) : []))
    .map((value) => Buffer.from(String(value), "base64").toString())
    .filter((value) => value.length >= 8);
}
