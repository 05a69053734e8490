import { isDeepStrictEqual } from "node:util";
import type { ResourceHookArgs } from "@pulumi/pulumi";
import { cli } from "../../config/command-name.ts";
import type { KubernetesObject } from "../../model/facts.ts";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { explained } from "../../model/message.ts";
import { listObjects } from "../clients/kubectl.ts";
import { LiveCluster } from "../clients/live-cluster.ts";
import { patchObject } from "../clients/write-objects.ts";
import { contentOf } from "./fixed-secrets.ts";

const types = ["deployments", "daemonsets", "statefulsets"];

/**
 * Restarts the workloads that use a changed Secret. Most programs read it only when they start, and would continue with
 * a revoked token.
 * Source: github.com/kubernetes/kubectl, pkg/polymorphichelpers/objectrestarter.go (`rollout restart`).
 * @throws Error with the output of kubectl; the next `up` does not repeat the restart
 */
export async function restartUsers(
  { oldInputs, newInputs }: ResourceHookArgs,
  kubeconfig: KubeconfigText,
): Promise<void> {
  const [before, after] = await Promise.all([contentOf(oldInputs), contentOf(newInputs)]);
  if (isDeepStrictEqual(before, after)) return;
  const { name, namespace = "" } = (newInputs as KubernetesObject).metadata;
  const reference = new RegExp(`"(secretName|name)":"${name}"`);
  const annotations = { "kubectl.kubernetes.io/restartedAt": new Date().toISOString() };
  const change = { spec: { template: { metadata: { annotations } } } };
  const purpose = `the Secret ${namespace}/${name} has changed, but not all pods that use it have restarted; restart them with \`${cli("kubectl")} rollout restart\``;
  const { kubectl } = LiveCluster.at(kubeconfig);
  const restart = async (): Promise<void> => {
    for (const type of types) {
      const found = await listObjects<KubernetesObject>(kubectl, type, "--namespace", namespace);
      for (const { metadata } of found.filter((each) => reference.test(JSON.stringify(each.spec)))) {
        await patchObject(kubectl, { type, name: metadata.name, namespace }, change);
      }
    }
  };
  await explained(purpose, restart());
}
