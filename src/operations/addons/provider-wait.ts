import { valueAt } from "../../config/schema-tree.ts";
import { groupOf, type KubernetesObject } from "../../model/facts.ts";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { explained } from "../../model/message.ts";
import { requireWithin } from "../../util/wait.ts";
import { type Kubectl, listObjects, readObject } from "../clients/kubectl.ts";
import { LiveCluster } from "../clients/live-cluster.ts";
import { conditionOf, wordsOf } from "../observed/platform/conditions.ts";
import { labelOf, unreadyOf } from "../observed/platform/readiness.ts";
import type { SeenObject } from "../observed/platform/types.ts";

/**
 * Waits until the Cluster API operator has installed the version of a provider, and its controller runs.
 * @throws Error with the operator's reason after the timeout
 */
export function waitForProvider(
  provider: KubernetesObject,
  kubeconfig: KubeconfigText,
  timeoutSeconds = 600,
): Promise<void> {
  const { kind, metadata, spec } = provider;
  const purpose = `${kind} ${metadata.name} does not run ${valueAt(spec, ["version"])} after ${timeoutSeconds} seconds`;
  const { kubectl } = LiveCluster.at(kubeconfig);
  return explained(
    purpose,
    requireWithin(timeoutSeconds, () => unmetByProvider(kubectl, provider)),
  );
}

async function unmetByProvider(kubectl: Kubectl, provider: KubernetesObject): Promise<string[]> {
  const { apiVersion, kind, metadata, spec } = provider;
  const type = `${kind.toLowerCase()}s.${groupOf(apiVersion)}`;
  const place = ["--namespace", String(metadata.namespace)];
  const live = await readObject<SeenObject>(kubectl, type, metadata.name, ...place);
  if (!live) return ["it does not exist"];
  const unmet = unmetByOperator(live, String(valueAt(spec, ["version"])));
  // The Deployments must be read last, or they could be those of the old version.
  return unmet ?? unmetByPods(live, await listObjects(kubectl, "deployments", ...place));
}

/**
 * Returns why the operator has not installed the version; undefined if it has. A failed condition only counts while the
 * version is missing, because the condition can stay after a successful retry.
 */
function unmetByOperator(provider: SeenObject, version: string): string[] | undefined {
  const { status, metadata } = provider;
  const isCurrent = status?.observedGeneration === metadata.generation;
  if (isCurrent && valueAt(status, ["installedVersion"]) === version) return undefined;
  const failures = ["PreflightCheckPassed", "ProviderUpgraded", "ProviderInstalled"].flatMap(
    (type) => conditionOf(provider, type, "False") ?? [],
  );
  return failures.length > 0 ? failures.map(wordsOf) : ["the operator has not installed it yet"];
}

function unmetByPods(provider: SeenObject, deployments: SeenObject[]): string[] {
  const own = deployments.filter(({ metadata }) =>
    metadata.ownerReferences?.some(({ kind, name }) => kind === provider.kind && name === provider.metadata.name),
  );
  if (own.length === 0) return ["it has no Deployment"];
  return own.flatMap((each) => {
    const unready = unreadyOf(each);
    return unready ? `${labelOf(each)}: ${unready.reason}` : [];
  });
}
