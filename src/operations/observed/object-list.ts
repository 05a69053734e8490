import type { KubeconfigPath } from "../../model/kubeconfig.ts";
import { type Observation, observe } from "../../model/observation.ts";
import { LiveCluster, quick } from "../clients/live-cluster.ts";

/** Returns the JSON of `kubectl get` from a cluster that may be down, or why the request has failed. */
export function observeList(kubeconfig: KubeconfigPath, ...args: string[]): Promise<Observation<string>> {
  return observe(() => LiveCluster.atFile(kubeconfig, quick).kubectl("get", ...args, "--output", "json"));
}
