/** Refuses the edits of add-ons that would break the volumes or the pod network of a deployed downstream cluster. */
import type { AddonPlan } from "../../../addons/addon.ts";
import { hasCephDrivers } from "../../../addons/ceph-drivers.ts";
import {
  type DeployedAddon,
  fixedSettingProblems,
  unprovenSettingWarnings,
} from "../../../addons/plan/fixed-settings.ts";
import { entryOf } from "../../../addons/versions/upgrade-rules.ts";
import { catalogue } from "../../../catalogue/index.ts";
import type { ClusterConfig, Problem } from "../../../config/index.ts";
import type { AddonRecords } from "../../../model/addon-records.ts";
import type { Deployed, KubernetesObject } from "../../../model/facts.ts";
import { types } from "../../../model/resource-types.ts";
import { downstreamChart, type Objects } from "../../../program/charts/delivered-addons.ts";
import { chartKey } from "../../../program/charts/planned-charts.ts";
import {
  type DeployedValues,
  datapathProblems,
  datapathWarnings,
} from "../../../program/plan/guards/network/cilium-datapath.ts";
import { deployedObjects } from "../../../program/plan/kept/deployed-objects.ts";
import { storedObjects } from "../../../program/read/stored-objects.ts";
import { addonPaths } from "../plan/addons.ts";
import type { Downstream } from "../plan/downstream.ts";

type Stored = Pick<Deployed, "resources" | "records">;
type Planned = Pick<Downstream, "addons">;

interface Comparison extends Required<DeployedValues> {
  cluster: string;
  addons: readonly AddonPlan[];
  /** Returns a result for each add-on with `fixedSettings`. */
  eachFixed<T>(check: (addon: AddonPlan, deployed: DeployedAddon) => T[]): T[];
}

export function downstreamDataProblems(deployed: Stored, config: ClusterConfig, planned: Planned): Problem[] {
  return [
    ...problemsOf(comparisons(deployed, planned), config, ({ eachFixed }) => eachFixed(fixedSettingProblems)),
    ...prunedDriverProblems(storedObjects(deployed, types.downstreamClusters).outputs, config, planned),
  ];
}

/**
 * Refuses another add-on with Ceph's drivers while Rook keeps other objects. Their profile or Application would prune
 * Orrery's drivers, whereas its removal leaves them for that add-on.
 */
export function prunedDriverProblems(objects: Objects, config: ClusterConfig, planned: Planned): Problem[] {
  return problemsOf(comparedWith(objects, planned), config, ({ cluster, addons }) => {
    const rook = addons.find(({ name }) => name === "rook-ceph");
    const successor = addons.find(hasCephDrivers);
    if (!rook || !successor || hasCephDrivers(rook) || rook.objects.length + rook.objectsBefore.length === 0) return [];
    const deployed = deployedObjects(objects, rook.name, cluster, { name: cluster }) as KubernetesObject[];
    if (!hasCephDrivers({ objects: deployed })) return [];
    return [
      {
        path: `addons.${rook.name}.manifests`,
        message: `Ceph's CSI drivers would be pruned before ${successor.name} takes them over, so pods could not mount volumes`,
        hint: `move these manifests to the add-on ${successor.name} in the same edit`,
      },
    ];
  });
}

/** Like {@link downstreamDataProblems}, for the objects that Git already has. */
export function renderedDataProblems(objects: Objects, config: ClusterConfig, planned: Planned): Problem[] {
  return problemsOf(comparedWith(objects, planned), config, ({ eachFixed }) => eachFixed(fixedSettingProblems));
}

export function downstreamDataWarnings(deployed: Stored, planned: Planned): string[] {
  return comparisons(deployed, planned).flatMap(({ cluster, eachFixed }) =>
    eachFixed(unprovenSettingWarnings).map((text) => `cluster ${cluster}: ${text}`),
  );
}

export function downstreamDatapathProblems(deployed: Stored, config: ClusterConfig, planned: Planned): Problem[] {
  return problemsOf(comparisons(deployed, planned), config, (each) => datapathProblems(each, config, each.addons));
}

export function downstreamDatapathWarnings(deployed: Stored, config: ClusterConfig, planned: Planned): string[] {
  return comparisons(deployed, planned).flatMap((each) =>
    datapathWarnings(each, config, each.addons).map((text) => `cluster ${each.cluster}: ${text}`),
  );
}

function comparisons(deployed: Stored, planned: Planned): Comparison[] {
  return comparedWith(storedObjects(deployed, types.downstreamClusters).outputs, planned, deployed.records?.());
}

function comparedWith(objects: Objects, planned: Planned, records?: AddonRecords): Comparison[] {
  return Object.entries(planned.addons).map(([cluster, addons]): Comparison => {
    const keyOf = (addon: string): string => chartKey({ addon, cluster });
    const chartOf = (addon: string): DeployedAddon["chart"] => {
      const chart = downstreamChart(objects, cluster, addon);
      // A refresh can have dropped the object with the values.
      return chart && { ...chart, values: chart.values ?? records?.values[keyOf(addon)] };
    };
    const fixed = addons.filter(({ name }) => entryOf(name)?.fixedSettings);
    return {
      cluster,
      addons,
      chartOf,
      eachFixed: (check) =>
        fixed.flatMap((addon) =>
          check(addon, { record: records?.addons[keyOf(addon.name)], chart: chartOf(addon.name) }),
        ),
    };
  });
}

/** Returns one problem for a setting in `downstream.addons`, with all the clusters that it would break. */
function problemsOf(all: Comparison[], config: ClusterConfig, check: (each: Comparison) => Problem[]): Problem[] {
  if (!config.downstream) return [];
  const pathsOf = addonPaths(config.downstream, catalogue());
  const found = all.flatMap((each) =>
    check(each).map((problem) => ({ cluster: each.cluster, problem: pathsOf(each.cluster).relocate(problem) })),
  );
  return [...Map.groupBy(found, ({ problem }) => JSON.stringify(problem)).values()].flatMap((group) =>
    group.slice(0, 1).map(({ problem }) => ({
      ...problem,
      message: `${problem.message} (in ${group.map(({ cluster }) => cluster).join(", ")})`,
    })),
  );
}
