/** Keeps the stack from changing a namespace that someone has deleted and created again. */
import type * as pulumi from "@pulumi/pulumi";
import { cli } from "../../config/command-name.ts";
import { kubeconfigFor, refusalHook } from "../../operations/hooks/guard-hooks.ts";
import { readNamespace } from "../../operations/observed/namespace-contents.ts";
import type { KubernetesObject } from "../addon.ts";
import { recreationOf } from "../ownership/user-objects.ts";

/**
 * Creates a `beforeUpdate` hook for the namespaces of add-ons. Without it, Pulumi would force the stack's labels on the
 * new namespace.
 */
export function recreatedNamespaceHook(cluster: string, kubeconfig: pulumi.Output<string>): pulumi.ResourceHook {
  const configuration = kubeconfigFor(kubeconfig);
  return refusalHook("recreated-namespace", `${cluster}-recreated-namespace`, async (step) => {
    const namespace = (step.newInputs as KubernetesObject).metadata.name;
    const isManifest = step.name !== `${cluster}-namespace-${namespace}`;
    if (isManifest && isBare(step.oldInputs as KubernetesObject)) return undefined;
    const config = await configuration(step);
    const reason = config && recreationOf(await readNamespace(config, namespace));
    const hint = isManifest
      ? `remove it from its add-on, and run ${cli("pulumi")} state delete '${step.urn}' --target-dependents`
      : "set `keepNamespace: true` on its add-on";
    return reason && `cannot change namespace ${namespace}: ${reason}; ${hint}`;
  });
}

/**
 * Returns whether a namespace has no labels or annotations. The API server records no field manager for such a
 * namespace, even if the stack has applied it, so the hook cannot tell who has created it.
 */
function isBare({ metadata: { labels, annotations } }: KubernetesObject): boolean {
  return Object.keys({ ...labels, ...annotations }).length === 0;
}
