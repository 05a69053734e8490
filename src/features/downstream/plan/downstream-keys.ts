/** Keys of add-ons that cannot work in a downstream cluster, where an engine of the management cluster installs them. */

import type { Addon } from "../../../addons/addon.ts";
import { secretKeysOf } from "../../../addons/plan/own-secrets.ts";
import { placedObjects } from "../../../addons/plan/own-sources.ts";
import { type ClusterConfig, type Problem, pathOf, problemIf } from "../../../config/index.ts";
import { downstreamReference } from "../../../config/plain-secrets.ts";

/** Returns problems with paths that begin with `addons`. */
export function downstreamKeyProblems(
  { addons }: ClusterConfig,
  catalogue: readonly Addon[],
  hasTenants = false,
): Problem[] {
  return Object.entries(addons).flatMap(([name, addon]): Problem[] => {
    if (typeof addon !== "object") return [];
    const at = (...keys: string[]): string => pathOf(["addons", name, ...keys]);
    const usual = catalogue.find((entry) => entry.name === name)?.namespace.name;
    const own = addon.after?.find((other) => addons[other] && !catalogue.some((entry) => entry.name === other));
    return [
      ...problemIf(addon.delivery, {
        path: at("delivery"),
        message: "cannot be set, because the engine in downstream.platform delivers all add-ons of downstream clusters",
        hint: "remove it",
      }),
      ...problemIf(!usual && addon.chart?.path !== undefined, {
        path: at("chart", "path"),
        message:
          "is a folder of the site, which the engine that installs the add-ons of downstream clusters cannot read",
        hint: "publish the chart and set repository and version instead, or deploy it from Git with downstream.apps",
      }),
      ...problemIf(!usual && addon.provides?.includes("cni"), {
        path: at("provides"),
        message: "cannot contain cni in a downstream cluster",
        hint: "for your own network plugin, use a cluster with its own stack",
      }),
      ...problemIf(usual && (addon.namespace ?? usual) !== usual, {
        path: at("namespace"),
        value: addon.namespace,
        message: "cannot be set for an add-on of the catalogue in a downstream cluster",
        allowed: usual,
      }),
      ...problemIf(usual && own && hasTenants, {
        path: at("after"),
        message: `cannot name your own add-on ${own}, because the clusters of tenants would get ${name} without it`,
        hint: `define ${own} in an add-on file: docs/own-charts.md#write-an-add-on-file`,
      }),
      // The loader refuses the references in the stack file itself.
      ...placedObjects(name, addon).flatMap(({ path, subject, object }) =>
        problemIf(subject && secretKeysOf(object).length > 0, {
          ...downstreamReference,
          path: `${at()}.${path}`,
          message: subject + downstreamReference.message,
        }),
      ),
      ...problemIf(addon.keepNamespace, {
        path: at("keepNamespace"),
        message: "cannot be set in a downstream cluster, where the engine creates the namespace and never deletes it",
        hint: "remove it",
      }),
    ];
  });
}
