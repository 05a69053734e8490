/** Refuses changes that would remove or replace the network plugin (CNI) of a running cluster. Pure functions. */

import type { AddonPlan, KubernetesObject } from "../../../../addons/addon.ts";
import { addonOfResource, objectResourceName } from "../../../../addons/delivery/object-names.ts";
import {
  type InstalledChart,
  isNetworkChart,
  isNetworkObject,
  uninstalledCharts,
} from "../../../../addons/plan/network-installers.ts";
import { catalogue } from "../../../../catalogue/index.ts";
import { type ClusterConfig, type Problem, problemIf } from "../../../../config/index.ts";
import { hasOtherCni, ownNetworkPlugin } from "../../../../config/network-plugin.ts";
import type { Deployed, NodePlan } from "../../../../model/facts.ts";
import { types } from "../../../../model/resource-types.ts";
import { withOlderKeys } from "../../../../talos/config/forms/fold.ts";
import { settingAt, stackPatches } from "../../../../talos/config/patches/stack-patches.ts";

const isRunning = "is the network plugin of the running cluster, whose pods would lose their network without it";
const changeHint = "to change the plugin, set allowNetworkPluginChange: true";
const handOverPatch = "{ cluster: { network: { cni: { name: none } }, proxy: { disabled: true } } }";

/**
 * Returns changes from or to Orrery's Cilium that would start a second network plugin. Changes between other plugins
 * are only found during the rollout, from the configuration that the nodes run.
 */
export function networkPluginProblems(deployed: Deployed, config: ClusterConfig, nodes: NodePlan[]): Problem[] {
  if (config.allowNetworkPluginChange || !deployed.isBootstrapped) return [];
  const own = ownNetworkPlugin(config);
  if (deployed.cniAddon !== undefined && deployed.cniAddon !== own) {
    return [
      {
        path: `addons.${deployed.cniAddon}`,
        message: isRunning,
        hint: `restore it with provides: [cni]; ${changeHint}`,
      },
    ];
  }
  if (own !== undefined) {
    return problemIf(hasCilium(deployed), {
      path: `addons.${own}.provides`,
      value: "cni",
      message: "would install a second network plugin, because the cluster runs Cilium",
      hint: changeHint,
    });
  }
  if (!config.provided.includes("cni")) {
    return problemIf(deployed.hasOtherCni && !hasCilium(deployed), {
      path: "provided",
      message: "no longer contains cni, so Cilium would be installed over the network plugin of the running cluster",
      hint: `add cni again and set addons.cilium to false; ${changeHint}`,
    });
  }
  const controlPlanes = nodes.filter(({ role }) => role === "controlplane");
  return problemIf(hasCilium(deployed) && !controlPlanes.every((node) => startsNoPlugin(config, node)), {
    path: "provided",
    value: "cni",
    message: "would make Talos start its own network plugin or kube-proxy, although the cluster runs Cilium",
    hint: `to hand Cilium over to another tool, add ${handOverPatch} to machine.patches; ${changeHint}`,
  });
}

/** Refuses to delete the charts and workloads of a network plugin that the user has defined as an add-on. */
export function uninstalledPluginProblems(
  deployed: Deployed,
  config: ClusterConfig,
  addons: readonly AddonPlan[],
): Problem[] {
  const {
    cniAddon,
    clusterNames: [cluster = ""],
  } = deployed;
  const isReported = cniAddon !== undefined && cniAddon !== ownNetworkPlugin(config);
  if (isReported || config.allowNetworkPluginChange || hasCilium(deployed)) return [];
  const platform = platformOf(deployed);
  const planned = new Map(
    addons.flatMap((addon) =>
      addon.objects.map((object) => [objectResourceName(cluster, addon, object), object] as const),
    ),
  );
  const objects = platform.flatMap(({ name, outputs }) => {
    const { kind, metadata } = outputs as Partial<KubernetesObject>;
    const isMarked = cniAddon !== undefined && addonOfResource(cluster, name, { kind, ...metadata }) === cniAddon;
    if (!kind || !isNetworkObject(outputs, isMarked)) return [];
    const next = planned.get(name)?.metadata;
    return problemIf(!next || (metadata?.namespace && metadata.namespace !== next.namespace), {
      path: "addons",
      message: `the ${kind} ${[metadata?.namespace, metadata?.name].filter(Boolean).join("/")} ${isRunning}`,
      hint: `restore its manifest, and the name and namespace of its add-on; ${changeHint}`,
    });
  });
  return [
    ...uninstalledChartProblems(
      platform.map(({ outputs }) => outputs),
      addons,
      cniAddon,
    ),
    ...objects,
  ];
}

/** @param before outputs in the state, or the objects in Git */
export function uninstalledChartProblems(
  before: readonly object[],
  addons: readonly AddonPlan[],
  marked?: string,
): Problem[] {
  return uninstalledCharts(before, addons)
    .filter((chart) => isNetworkChart(chart, marked))
    .map(runningChartProblem);
}

/**
 * Returns the user-defined charts that the run would uninstall, and that may be the network plugin. Only their running
 * workloads can tell.
 */
export function possiblePlugins(
  deployed: Deployed,
  config: ClusterConfig,
  addons: readonly AddonPlan[],
): InstalledChart[] {
  if (!deployed.hasOtherCni || deployed.cniAddon !== undefined || config.allowNetworkPluginChange) return [];
  const before = platformOf(deployed).map(({ outputs }) => outputs);
  return uninstalledCharts(before, addons).filter(({ addon }) => !catalogue().some(({ name }) => name === addon));
}

export function runningChartProblem({ addon, chart, namespace }: InstalledChart): Problem {
  return {
    path: `addons.${addon}`,
    message: isRunning,
    hint: `keep it enabled with this name, the chart ${chart} and the namespace ${namespace}; ${changeHint}`,
  };
}

function platformOf({ resources }: Deployed) {
  return [...resources.within(types.platformAddons)];
}

export function networkPluginWarnings(deployed: Deployed, config: ClusterConfig): string[] {
  const handedOver =
    "Orrery no longer manages Cilium after this `up`; its Helm release and its objects stay in the cluster for another tool";
  const allowed =
    "allowNetworkPluginChange is set, so `up` can change the network plugin under running pods; remove it after the change, once `up` lists no further step";
  return [
    ...(hasOtherCni(config) && hasCilium(deployed) ? [handedOver] : []),
    ...(config.allowNetworkPluginChange ? [allowed] : []),
  ];
}

function hasCilium({ chartOf }: Deployed): boolean {
  return chartOf?.("cilium") !== undefined;
}

function startsNoPlugin(config: ClusterConfig, node: NodePlan): boolean {
  const patches = withOlderKeys(stackPatches(config, node));
  const last = (path: string) =>
    patches.map(({ content }) => settingAt(content, path)).findLast((value) => value !== undefined);
  return last("cluster.network.cni.name") === "none" && last("cluster.proxy.disabled") === true;
}
