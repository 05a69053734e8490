/** Asks the cluster that another one names in `after` whether its add-ons and its health checks work. */
import { workloadNames } from "../../catalogue/delivery/expected-addons.ts";
import { entryOf } from "../../catalogue/versions/upgrade-rules.ts";
import type { HealthCheck } from "../../config/health-check.ts";
import type { Deployed } from "../../facts/facts.ts";
import { messageOf } from "../../facts/message.ts";
import { describeUnmet } from "../../machines/wait.ts";
import { ClusterTools } from "../../operations/clients/cluster-tools.ts";
import { type Kubectl, kubectlFor } from "../../operations/clients/kubectl.ts";
import { readCredentials } from "../../operations/downstream/running-cluster.ts";
import { Recovery } from "../../operations/health/recovery.ts";
import { clusterInState } from "../../operations/picture/deployed-nodes.ts";
import { foreignText } from "../../operations/picture/platform/foreign-text.ts";
import { observePlatform } from "../../operations/picture/platform/read.ts";
import type { ExpectedAddon, ExpectedPlatform } from "../../operations/picture/platform/types.ts";
import { storedCharts } from "../charts/stored-charts.ts";
import { expectedPlatform } from "../read/expected-platform.ts";

const timeoutMs = 60_000;

/** Returns why a change of some add-ons must wait; undefined if it need not. */
export type StagingProblem = (addons: readonly string[]) => string | undefined;

/**
 * A failed health check, or a cluster that does not answer, holds back every change.
 * @param changed add-ons that the result is asked for. Only downstream clusters that can have one of them are read
 */
export async function readStaging(
  name: string,
  deployed: Deployed,
  changed: readonly string[],
): Promise<StagingProblem> {
  const signal = AbortSignal.timeout(timeoutMs);
  const secrets = secretsIn(deployed);
  const { line } = foreignText(secrets);
  const problems = new Map<string, string>();
  const read = async (place: string, kubectl: Kubectl, expected: ExpectedPlatform): Promise<void> => {
    for (const addon of (await observePlatform(kubectl, expected, async () => secrets)).addons) {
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
      await read(name, kubectl, expectedPlatform(deployed));
      for (const downstream of deployed.downstream?.keys() ?? []) {
        const [place, addons] = [`${name}/${downstream}`, downstreamAddons(deployed, downstream, changed)];
        if (addons.length === 0) continue;
        try {
          const file = await tools.write(
            `${downstream}.yaml`,
            await readCredentials(kubectl, downstream, "kubeconfig"),
          );
          await read(place, kubectlFor(file, signal), { downstream, addons });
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

/** Labels decide which clusters get an add-on, so only the workloads that exist count. */
function downstreamAddons(deployed: Deployed, cluster: string, names: readonly string[]): ExpectedAddon[] {
  const stored = storedCharts(deployed);
  return [...new Set(names)].flatMap((name) => {
    const [version, entry] = [stored({ addon: name, cluster }), entryOf(name)];
    if (!version) return [];
    const namespace = entry?.namespace.name;
    const optional = workloadNames(entry?.workloads?.({}) ?? [], namespace);
    return {
      name,
      namespace,
      delivery: "downstream",
      chart: { name: entry?.chart?.name, version },
      objects: [],
      optional,
    };
  });
}

/** The other stack's configuration cannot be read, but its state has its Secrets. Short values are names and flags. */
function secretsIn({ resources }: Deployed): string[] {
  return (resources?.() ?? [])
    .flatMap(({ outputs }) => (outputs.kind === "Secret" ? Object.values(outputs.data ?? {}) : []))
    .map((value) => Buffer.from(String(value), "base64").toString())
    .filter((value) => value.length >= 8);
}
