/** Applies and reads the CRDs of a running cluster. */
import { cli } from "../../config/command-name.ts";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { tryUntil } from "../../util/wait.ts";
import { fieldManager, withKubectl } from "../clients/kubectl.ts";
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
  await withKubectl(kubeconfig, `cannot update the definitions of add-on ${addon}`, async (kubectl, write) => {
    const file = await write("definitions.json", JSON.stringify({ apiVersion: "v1", kind: "List", items }));
    const timeout = `--timeout=${definitionsTimeoutSeconds}s`;
    await kubectl("apply", "--server-side", "--force-conflicts", fieldManager, timeout, "--filename", file);
  });
}

/** Returns the named CRDs that exist, with their field managers. */
export async function liveDefinitions(names: readonly string[], kubeconfig: KubeconfigText): Promise<LiveObject[]> {
  const how = ["--ignore-not-found", "--show-managed-fields", "--output", "json"];
  const text = await withKubectl(kubeconfig, "cannot read the definitions of custom resources", (kubectl) =>
    kubectl("get", "customresourcedefinitions", ...names, ...how),
  );
  if (text.trim() === "") return [];
  const answer = JSON.parse(text);
  return answer.kind === "List" ? answer.items : [answer];
}

/** Returns the API groups of all custom resources in the cluster. */
export async function definedGroups(kubeconfig: KubeconfigText): Promise<ReadonlySet<string>> {
  const names = await withKubectl(kubeconfig, "cannot list the definitions of custom resources", (kubectl) =>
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
  const purpose = `${workload.name} has not registered ${type} after ${timeoutSeconds} seconds`;
  await withKubectl(kubeconfig, purpose, async (kubectl) => {
    const [problem] = await tryUntil(async () => void (await kubectl("get", type, "--output", "name")), timeoutSeconds);
    if (problem)
      throw new Error(`${problem}; check its pods: ${cli("kubectl")} get pods --namespace ${workload.namespace}`);
  });
}
