/** Keeps the names of the deployed listeners of envoy-gateway when hostnames are added, removed or reordered. */
import type { AddonPlan, KubernetesObject } from "../../../addons/addon.ts";
import {
  covers,
  isSameListener,
  type Listener,
  type ListenerNames,
  withNames,
} from "../../../addons/gateway-listeners.ts";
import { withContent } from "../../../addons/plan/addon-content.ts";
import type { ClusterConfig } from "../../../config/index.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import type { Objects } from "../../charts/delivered-addons.ts";
import type { Delivered } from "../../read/delivered.ts";
import { deployedObjects } from "./deployed-objects.ts";
import { type DownstreamPlace, withKeptWarnings } from "./warnings.ts";

const addon = "envoy-gateway";

/** @param cluster name of the cluster that gets the add-ons */
export function withDeployedListeners(
  addons: AddonPlan[],
  config: Pick<ClusterConfig, "addons">,
  delivered: Delivered,
  { cluster, downstream }: { cluster: string; downstream?: DownstreamPlace },
): AddonPlan[] {
  const settings = valueAt(config.addons, [addon, "settings", "gateway"]);
  // Take the first Gateway, which is the add-on's own. Those from the user's `manifests` follow it.
  const gateway = addons.find(({ name }) => name === addon)?.objects.find(isGateway);
  if (!settings || !gateway) return addons;
  const { name, namespace } = gateway.metadata;
  const isSame = (object: Objects[number]): boolean =>
    isGateway(object) && object.metadata?.name === name && object.metadata?.namespace === namespace;
  const [planned, deployed] = [gateway, deployedObjects(delivered(), addon, cluster, downstream).find(isSame)].map(
    listenersOf,
  );
  if (!planned || !deployed?.length) return addons;

  const named = withNames(planned, (valueAt(settings, ["listenerNames"]) ?? {}) as ListenerNames, deployed);
  // Match listeners by position, because a template for downstream clusters has placeholders in its hostnames.
  const renamed = (object: KubernetesObject): KubernetesObject => {
    const listeners = listenersOf(object).map((each, index) => ({ ...each, name: named[index]?.name }));
    return { ...object, spec: { ...(object.spec as object), listeners } };
  };
  const path = `${downstream?.pathOfAddon(addon) ?? `addons.${addon}`}.settings.gateway.listenerNames`;
  return withKeptWarnings(
    withContent(addons, addon, ({ objects }) => ({
      objects: objects.map((each) => (isSame(each) ? renamed(each) : each)),
    })),
    addon,
    [...differenceWarnings(planned, named, path), ...hiddenRouteWarnings(named, deployed)],
  );
}

function isGateway({ kind, apiVersion }: Objects[number]): boolean {
  return kind === "Gateway" && apiVersion?.startsWith("gateway.networking.k8s.io/") === true;
}

function listenersOf(gateway: Objects[number] | undefined): Listener[] {
  return (valueAt(gateway?.spec, ["listeners"]) ?? []) as Listener[];
}

/**
 * Warns if listeners keep names that the stack file doesn't give them. In a cluster that is rebuilt from the stack
 * file, the routes from a backup or from Git wouldn't find their listeners.
 */
function differenceWarnings(planned: readonly Listener[], named: readonly Listener[], path: string): string[] {
  if (named.every(({ name }, index) => name === planned[index]?.name)) return [];
  const entries = named.flatMap(({ hostname, name }) => (hostname ? `"${hostname}": ${name}` : []));
  return [
    `its listeners keep their deployed names, which a rebuilt cluster or another delivery would not get; set ${path} to { ${entries.join(", ")} }`,
  ];
}

/**
 * Warns if a new listener takes a hostname from a wildcard listener. The most specific listener gets a request, so the
 * wildcard's routes stay accepted, but no longer serve that hostname.
 */
function hiddenRouteWarnings(named: readonly Listener[], deployed: readonly Listener[]): string[] {
  const isNew = (listener: Listener): boolean => !deployed.some((old) => isSameListener(old, listener));
  return named
    .filter(isNew)
    .flatMap((added) =>
      named
        .filter((wide) => !isNew(wide) && covers(wide, added))
        .map(
          (wide) =>
            `the new listener ${added.name} takes the requests for ${added.hostname} from the listener ${wide.name}; in routes for that hostname, change sectionName to ${added.name}`,
        ),
    );
}
