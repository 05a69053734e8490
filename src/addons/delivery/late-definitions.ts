/**
 * Waits for the CRDs that some add-ons only register when they start. Helm can return long before that: it does not
 * wait for the only operator of Cilium on a single node, and a ready operator only registers one kind per second.
 * Without this wait, Pulumi's Kubernetes provider gives up on an unknown kind after 31 seconds.
 */

import { catalogue } from "../../catalogue/index.ts";
import { groupOf } from "../../model/facts.ts";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { waitForType } from "../../operations/addons/definitions.ts";
import type { AddonPlan, KubernetesObject } from "../addon.ts";

/** Waits until the cluster has the kind of an object, if a workload of these add-ons registers it. */
export async function waitForDefinition(
  { apiVersion, kind }: Pick<KubernetesObject, "apiVersion" | "kind">,
  addons: readonly AddonPlan[],
  kubeconfig: KubeconfigText,
): Promise<void> {
  for (const { name, definitions = {}, definitionsFrom } of catalogue()) {
    const { namespaced = [], clusterWide = [] } = definitions[apiVersion] ?? {};
    const plan = addons.find((addon) => addon.name === name);
    if (!plan || !definitionsFrom || ![...namespaced, ...clusterWide].includes(kind)) continue;
    const workload = { name: definitionsFrom, namespace: plan.namespace.name };
    await waitForType(`${kind}.${groupOf(apiVersion)}`, workload, plan.timeoutSeconds, kubeconfig);
  }
}
