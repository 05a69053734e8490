import { valueAt } from "../../config/schema-tree.ts";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { ToolError } from "../../util/run-tool.ts";
import { failedWith } from "../clients/errors.ts";
import { readObject, withKubectl } from "../clients/kubectl.ts";

/** @throws Error unless the API server answers */
export async function requireAnswer(kubeconfig: KubeconfigText): Promise<void> {
  await withKubectl(kubeconfig, "Kubernetes does not answer", (kubectl) =>
    readObject(kubectl, "namespaces", "kube-system"),
  );
}

/** Returns the cluster's APIs in the format of `.Capabilities.APIVersions`. Like Helm, it omits unavailable groups. */
export function readApis(kubeconfig: KubeconfigText): Promise<string[]> {
  return withKubectl(kubeconfig, "cannot list the APIs", async (kubectl) => {
    const partly = (error: unknown): string => (error instanceof ToolError && error.answer?.stdout) || "";
    const [versions, resources] = await Promise.all([
      kubectl("api-versions"),
      kubectl("api-resources", "--no-headers").catch(partly),
    ]);
    const kinds = [...resources.matchAll(/(\S+) +(?:true|false) +(\w+)$/gm)].map(([, api, kind]) => `${api}/${kind}`);
    return [...(versions.match(/\S+/g) ?? []), ...kinds];
  });
}

/**
 * Returns the chart and values that Argo CD has applied last; undefined if the Application does not exist. They come
 * from the Application, because Argo CD creates no Helm release.
 * @throws Error with the output of kubectl
 */
export function readAppliedSource(kubeconfig: KubeconfigText, name: string, namespace: string): Promise<unknown> {
  return withKubectl(kubeconfig, `cannot read the Application ${name}`, async (kubectl) => {
    const found = await readObject(kubectl, "applications.argoproj.io", name, "--namespace", namespace).catch(
      (error: unknown) => (failedWith(error, "missing-type") ? undefined : Promise.reject(error)),
    );
    const last = [valueAt(found, ["status", "history"])].flat().at(-1);
    return valueAt(last, ["source"]) ?? valueAt(found, ["spec", "source"]);
  });
}
