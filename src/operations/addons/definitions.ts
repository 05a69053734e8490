/** Applies and reads the CRDs of a running cluster. */
import { cli } from "../../config/command-name.ts";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { explained } from "../../model/message.ts";
import { withPrivateFile } from "../../util/private-folder.ts";
import { tryUntil } from "../../util/wait.ts";
import { fieldManager } from "../clients/kubectl.ts";
import { LiveCluster } from "../clients/live-cluster.ts";
import type { LiveObject } from "../observed/owner-inventory.ts";

/**
 * Timeout for applying CRDs.
 * A busy API server needs more than the usual minute for the megabytes of Envoy Gateway's definitions.
 */
export const definitionsTimeoutSeconds = 600;

export async function applyDefinitions(
  addon: string,
  items: readonly unknown[],
  kubeconfig: KubeconfigText,
): Promise<void> {
  const { kubectl } = LiveCluster.at(kubeconfig);
  const how = ["--server-side", "--force-conflicts", fieldManager, `--timeout=${definitionsTimeoutSeconds}s`];
  const list = JSON.stringify({ apiVersion: "v1", kind: "List", items });
  const applied = withPrivateFile("definitions.json", list, (file) => kubectl("apply", ...how, "--filename", file));
  await explained(`cannot update the definitions of add-on ${addon}`, applied);
}

/** Returns the named CRDs that exist, with their field managers. */
export async function liveDefinitions(names: readonly string[], kubeconfig: KubeconfigText): Promise<LiveObject[]> {
  const how = ["--ignore-not-found", "--show-managed-fields", "--output", "json"];
  const { kubectl } = LiveCluster.at(kubeconfig);
  const text = await explained(
    "cannot read the definitions of custom resources",
    kubectl("get", "customresourcedefinitions", ...names, ...how),
  );
  if (text.trim() === "") return [];
  const answer = JSON.parse(text);
  return answer.kind === "List" ? answer.items : [answer];
}

/** Returns the API groups of all custom resources in the cluster. */
export async function definedGroups(kubeconfig: KubeconfigText): Promise<ReadonlySet<string>> {
  const { kubectl } = LiveCluster.at(kubeconfig);
  const names = await explained(
    "cannot list the definitions of custom resources",
    kubectl("get", "customresourcedefinitions", "--output", "name"),
  );
  // `customresourcedefinition.apiextensions.k8s.io/backends.gateway.envoyproxy.io`
  return new Set(names.split("\n").map((name) => name.replace(/^.*\/[^.]*\./, "").trim()));
}

/**
 * Waits until the API server has a type: `CiliumNetworkPolicy.cilium.io`.
 * @param workload that registers it
 * @throws Error with the last answer of kubectl
 */
export async function waitForType(
  type: string,
  workload: { name: string; namespace: string },
  timeoutSeconds: number,
  kubeconfig: KubeconfigText,
): Promise<void> {
  const { kubectl } = LiveCluster.at(kubeconfig);
  const purpose = `${workload.name} has not registered ${type} after ${timeoutSeconds} seconds`;
  const poll = async () => void (await kubectl("get", type, "--output", "name"));
  const [problem] = await explained(purpose, tryUntil(poll, timeoutSeconds));
  const hint = `check its pods: ${cli("kubectl")} get pods --namespace ${workload.namespace}`;
  if (problem) throw new Error(`${purpose}: ${problem}; ${hint}`);
}
