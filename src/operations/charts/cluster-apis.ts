/**
 * Reads from a running cluster for the checks that precede a change of a Helm release: whether the API server answers,
 * the APIs that it serves, and the chart and values that Argo CD has applied.
 */
import { valueAt } from "../../config/schema-tree.ts";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { explained } from "../../model/message.ts";
import { ToolError } from "../../util/run-tool.ts";
import { readObject } from "../clients/kubectl.ts";
import { LiveCluster } from "../clients/live-cluster.ts";
import { findObject } from "../clients/write-objects.ts";

/** @throws Error unless the API server answers */
export async function requireAnswer(kubeconfig: KubeconfigText): Promise<void> {
  const { kubectl } = LiveCluster.at(kubeconfig);
  await explained("Kubernetes does not answer", readObject(kubectl, "namespaces", "kube-system"));
}

/** Returns the cluster's APIs in the format of `.Capabilities.APIVersions`. Like Helm, it omits unavailable groups. */
export async function readApis(kubeconfig: KubeconfigText): Promise<string[]> {
  const { kubectl } = LiveCluster.at(kubeconfig);
  // If a group is unavailable, kubectl prints the others and fails.
  const partly = (error: unknown): string => {
    if (!(error instanceof ToolError && error.stderr.includes("unable to retrieve the complete list"))) throw error;
    return error.answer?.stdout ?? "";
  };
  const lists = Promise.all([kubectl("api-versions"), kubectl("api-resources", "--no-headers").catch(partly)]);
  const [versions, resources] = await explained("cannot list the APIs", lists);
  const kinds = [...resources.matchAll(/(\S+) +(?:true|false) +(\w+)$/gm)].map(([, api, kind]) => `${api}/${kind}`);
  return [...(versions.match(/\S+/g) ?? []), ...kinds];
}

/**
 * Returns the chart and values that Argo CD has applied last; undefined if the Application does not exist. They come
 * from the Application, because Argo CD creates no Helm release.
 * @throws Error with the output of kubectl
 */
export async function readAppliedSource(kubeconfig: KubeconfigText, name: string, namespace: string): Promise<unknown> {
  const { kubectl } = LiveCluster.at(kubeconfig);
  const read = findObject(kubectl, "applications.argoproj.io", name, "--namespace", namespace);
  const found = await explained(`cannot read the Application ${name}`, read);
  const last = [valueAt(found, ["status", "history"])].flat().at(-1);
  return valueAt(last, ["source"]) ?? valueAt(found, ["spec", "source"]);
}
