/** Keeps the stack from changing a namespace that someone has deleted and created again. */
import type * as pulumi from "@pulumi/pulumi";
import { kubeconfigFor, refusalHook } from "../../operations/hooks/guard-hooks.ts";
import { readNamespace } from "../../operations/observed/namespace-contents.ts";
import type { KubernetesObject } from "../addon.ts";
import { recreationOf } from "../ownership/user-objects.ts";

/** Creates a `beforeUpdate` hook for the namespaces of add-ons. The provider would force its labels on them. */
export function recreatedNamespaceHook(name: string, kubeconfig: pulumi.Output<string>): pulumi.ResourceHook {
  const configuration = kubeconfigFor(kubeconfig);
  return refusalHook("recreated-namespace", name, async (step) => {
    const namespace = (step.newInputs as KubernetesObject).metadata.name;
    const config = await configuration(step);
    const reason = config && recreationOf(await readNamespace(config, namespace));
    return reason && `cannot change namespace ${namespace}: ${reason}; set \`keepNamespace: true\` on its add-on`;
  });
}
