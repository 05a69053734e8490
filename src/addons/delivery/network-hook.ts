import type * as pulumi from "@pulumi/pulumi";
import { type DeployedStack, ifLost } from "../../operations/guards/deployed-stack.ts";
import { refusalHook, type Step } from "../../operations/hooks/guard-hooks.ts";
import type { AddonPlan } from "../addon.ts";
import { isNetworkObject } from "../plan/network-installers.ts";
import { objectResourceName } from "./object-names.ts";

/**
 * Returns the names of the resources for the manifests of a custom CNI plugin. Jobs are left out, because a Job can
 * only change by being replaced.
 */
export function networkResources(cluster: string, addons: readonly AddonPlan[]): Set<string> {
  if (addons.some(({ name }) => name === "cilium")) return new Set();
  const plugins = addons.filter(
    ({ provides, objects }) => provides.includes("cni") || objects.some((object) => isNetworkObject(object, false)),
  );
  return new Set(
    plugins.flatMap((addon) =>
      addon.objects.filter(({ kind }) => kind !== "Job").map((object) => objectResourceName(cluster, addon, object)),
    ),
  );
}

/**
 * Creates a hook that refuses to replace the resources in `kept`. Use it as both `beforeCreate` and `beforeDelete`,
 * because a replacement can begin with either step.
 */
export function keepNetworkHook(name: string, kept: ReadonlySet<string>, deployed: DeployedStack): pulumi.ResourceHook {
  const problemOf = async ({ name: resource }: Step) => {
    if (!kept.has(resource) || !deployed.isReplaced() || !deployed.has(resource)) return undefined;
    return `cannot replace ${resource}: Pulumi would delete a part of the running network plugin; to do it anyway, set allowNetworkPluginChange: true; ${ifLost}`;
  };
  return refusalHook("network-replacement", name, problemOf, "preflight");
}
