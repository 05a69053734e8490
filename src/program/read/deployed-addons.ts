/** Reads from a state which add-ons are deployed. Pure functions. */

import { releaseIn } from "../../addons/delivery/release-inputs.ts";
import { deployedNamespaces } from "../../addons/plan/addon-namespaces.ts";
import type { AddonRecords } from "../../model/addon-records.ts";
import type { Deployed, DeployedChart, KubernetesObject } from "../../model/facts.ts";
import { types } from "../../model/resource-types.ts";
import type { StoredResources } from "../../model/stored-resources.ts";
import { deliveredAddons } from "../charts/delivered-addons.ts";
import { recordOutputsIn, recordsIn } from "./addon-records.ts";

type Outputs = Record<string, unknown>;

/**
 * @param stack outputs of the last successful `up`
 * @param managed the managed clusters in the state, by name
 */
export function deployedAddons(
  all: StoredResources,
  stack: Outputs,
  managed?: ReadonlyMap<string, unknown>,
): Partial<Deployed> {
  const partOf = (component: string): Outputs[] => Array.from(all.within(component), ({ outputs }) => outputs);
  const [platform, outputs] = [partOf(types.platformAddons), recordOutputsIn(all)];
  const charts = platform.map((resource) => ({ resource, release: releaseIn(resource) }));

  let counted: AddonRecords | undefined;
  const records = (): AddonRecords =>
    (counted ??= recordsIn(outputs, stack, {
      hasAddon: (name) => charts.some(({ release }) => release.name === name && release.values),
      hasSecret: (place) => platform.some((each) => placeOfSecret(each) === place),
      hasCluster: (name) => managed?.has(name) ?? false,
      hasDownstreamAddon: (cluster, name) => deliveredAddons(cluster, partOf(types.downstreamClusters)).includes(name),
    }));
  const hasAddons = platform.length > 0 || outputs.addonRecords !== undefined;
  return {
    hasOtherCni: (Array.isArray(stack.addons) && !stack.addons.some(({ name }) => name === "cilium")) || undefined,
    cniAddon: Array.isArray(stack.addons) ? stack.addons.find(({ isCni }) => isCni)?.name : undefined,
    chartOf: hasAddons ? (addon) => storedChart(charts, addon) ?? droppedChart(records(), addon) : undefined,
    namespaceOf: hasAddons
      ? (addon) => records().addons[addon]?.namespace ?? deployedNamespaces(platform).get(addon)
      : undefined,
    records: outputs.addonRecords || outputs.keyRecords ? records : undefined,
  };
}

function storedChart(
  charts: readonly { resource: Outputs; release: ReturnType<typeof releaseIn> }[],
  addon: string,
): DeployedChart | undefined {
  const { resource, release } = charts.find(({ release }) => release.name === addon && release.values) ?? {};
  if (!release?.delivery) return undefined;
  const { delivery, values = {} } = release;
  // Treat empty values as unknown, because an import stores them for a Helm release that it could not read.
  return { delivery, values: Object.keys(values).length > 0 ? values : undefined, resource };
}

/**
 * Returns the chart of an add-on whose resource a refresh has dropped, from the copy in the outputs of
 * `PlatformAddons`. A refresh drops a Helm release whose release Secrets are gone, and a deleted object of Argo CD,
 * Flux or Sveltos. The add-on's data is still there.
 */
function droppedChart({ addons, values }: AddonRecords, addon: string): DeployedChart | undefined {
  const { delivery } = addons[addon] ?? {};
  return delivery === undefined ? undefined : { delivery, values: values[addon], isDropped: true };
}

function placeOfSecret({ kind, metadata }: Partial<KubernetesObject>): string | undefined {
  return kind === "Secret" ? `${metadata?.namespace}/${metadata?.name}` : undefined;
}
