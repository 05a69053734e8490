/**
 * Lists the chart values and objects that each add-on puts into the stack's own cluster, before and after a change.
 * Pure functions.
 */
import type { AddonPlan, NodePlan, Values } from "../../../addons/addon.ts";
import { archivePath } from "../../../addons/charts/archive.ts";
import { addonOfResource } from "../../../addons/delivery/object-names.ts";
import { hasSameValues, inputsField } from "../../../addons/delivery/stored-inputs.ts";
import { entryOf } from "../../../addons/versions/upgrade-rules.ts";
import type { Deployed, KubernetesObject } from "../../../model/facts.ts";
import { types } from "../../../model/resource-types.ts";
import { idOfObject, isPruneDisabled } from "../../../operations/observed/gitops-objects.ts";
import { chartsOf } from "../../../operations/observed/owner-inventory.ts";
import { gitChartStates } from "../../charts/changed-releases.ts";
import { chartIn } from "../../charts/delivered-addons.ts";
import { isSameVersion, storedCharts } from "../../charts/stored-charts.ts";
import type { ClusterPlan } from "../../plan/cluster-plan.ts";
import { storedObjects } from "../../read/stored-objects.ts";

/** One add-on in one cluster. */
export interface Delivered {
  name: string;
  /** @default unknown */
  namespace?: string | undefined;
  /** Version of its chart. @default unknown */
  version?: string | undefined;
  /** @default it has no chart, or the values are unknown */
  values?: Values | undefined;
  objects: readonly KubernetesObject[];
  /** True if no Pulumi resource changes its chart, so that no hook can refuse the change. @default false */
  hasNoHooks?: true;
  /** The objects of its Helm release, as Pulumi's provider lists them. @default unknown */
  resourceNames?: Record<string, string[]> | undefined;
}

/** The add-ons of a cluster before and after a run or a commit. */
export interface PlatformChange {
  /** Name of a downstream cluster. @default the stack's own cluster */
  cluster?: string;
  before: readonly Delivered[];
  after: readonly Delivered[];
  /** The planned nodes. */
  nodes: readonly NodePlan[];
  /** Capabilities that other tools and the planned add-ons provide. */
  provided: readonly string[];
  /** Returns whether the chart of a planned add-on gets other values, or is another one of the user's charts. */
  hasNewChart: (addon: string) => boolean;
  /** IDs of the stack's other objects: those of Orrery's components, and those of the user's program. @default none */
  stored?: { ofOrrery: ReadonlySet<string>; ofProgram: ReadonlySet<string> };
}

/** The objects that `render` last wrote to Git. The state lacks the objects that only Git manages. */
export interface InGit {
  /** For Argo CD and Flux in the stack's own cluster, by add-on. */
  addons: ReadonlyMap<string, readonly KubernetesObject[]>;
  downstream: readonly Partial<KubernetesObject>[];
}

/** The parts of the plan that the checks need. The rest is optional, and only read by features. */
export type PlatformPlan = Pick<ClusterPlan, "addons" | "config" | "facts"> & Partial<ClusterPlan>;

export function ownChange(plan: PlatformPlan, deployed: Deployed, inGit?: InGit): PlatformChange {
  const after = plan.addons.map(planned);
  const inState = storedDeliveries(plan.facts.name, deployed);
  const rendered = [...(inGit?.addons ?? [])].map(([name, objects]) => renderedDelivery(name, objects, after));
  const isStored = ({ name }: Delivered): boolean =>
    inState.some((each) => each.name === name && (each.values !== undefined || each.objects.length > 0));
  const onlyInGit = rendered.filter((each) => !isStored(each));
  const before = [...inState.filter(({ name }) => !onlyInGit.some((each) => each.name === name)), ...onlyInGit];
  return {
    before,
    after,
    nodes: plan.facts.nodes,
    provided: [...plan.config.provided, ...plan.addons.flatMap(({ provides }) => provides)],
    hasNewChart(addon) {
      if (isOtherChart(plan, deployed, addon)) return true;
      const [old, next] = [before, after].map((all) => all.find(({ name }) => name === addon)?.values);
      if (old === undefined) return gitChartStates(plan, deployed)(addon) === "changed";
      // Also compare with the values that the last run has recorded. Unlike the chart's resource, they have no secrets
      // and no template expressions.
      return ![old, deployed.records?.().values[addon]].some((each) => each && hasSameValues(each, next));
    },
    get stored() {
      const ids = (objects: readonly Record<string, unknown>[]): Set<string> =>
        new Set(objects.filter(isObject).map(idOfObject));
      return {
        ofOrrery: ids(storedObjects(deployed, types.platformAddons, types.downstreamClusters).outputs),
        ofProgram: ids(deployed.resources.objects()),
      };
    },
  };
}

/**
 * Returns whether a custom add-on gets another chart. Custom charts can have routes and addresses in their templates,
 * while the catalogue's charts take them from values.
 */
function isOtherChart({ addons }: PlatformPlan, deployed: Deployed, addon: string): boolean {
  const { chart } = addons.find(({ name }) => name === addon) ?? {};
  if (!chart || entryOf(addon)) return false;
  const archive = deployed.chartOf?.(addon)?.resource?.chart;
  if (chart.local && typeof archive === "string") return archive !== archivePath(chart);
  const version = storedCharts(deployed)({ addon });
  return version !== undefined && !isSameVersion(version, chart.version);
}

export function isObject(value: unknown): value is KubernetesObject {
  const { apiVersion, kind, metadata } = Object(value);
  return [apiVersion, kind, metadata?.name].every((each) => typeof each === "string");
}

function planned({ name, namespace, chart, values, objectsBefore, objects }: AddonPlan): Delivered {
  const ofChart = chart && { version: chart.version, values };
  return { name, namespace: namespace.name, ...ofChart, objects: [...objectsBefore, ...objects] };
}

function storedDeliveries(cluster: string, deployed: Deployed): Delivered[] {
  const resources = deployed.resources.within(types.platformAddons);
  const objects = [...resources].flatMap(({ name, outputs }) => {
    // Prefer the stored inputs, because the outputs also have the defaults of the API server.
    const object = [outputs[inputsField], outputs].find(isObject);
    const addon = object && addonOfResource(cluster, name, { kind: object.kind, ...object.metadata });
    return addon ? { addon, object } : [];
  });
  const releases = resources.ofType(types.helmRelease).map(({ outputs }) => outputs);
  const names = [
    ...storedObjects(deployed).addons,
    ...objects.map(({ addon }) => addon),
    ...releases.map(({ name }) => String(name)),
  ];
  return [...new Set(names)].map((name) => ({
    name,
    namespace: deployed.namespaceOf?.(name),
    values: deployed.chartOf?.(name)?.values,
    objects: objects.flatMap(({ addon, object }) => (addon === name ? object : [])),
    resourceNames: releases.find((each) => each.name === name)?.resourceNames as Delivered["resourceNames"],
  }));
}

/**
 * Returns what an add-on's rendered files deliver. It omits objects with pruning disabled, which stay in the cluster
 * when they leave the files.
 */
function renderedDelivery(name: string, all: readonly KubernetesObject[], after: readonly Delivered[]): Delivered {
  const plannedIds = new Set(after.flatMap(({ objects }) => objects).map(idOfObject));
  const stays = (object: KubernetesObject): boolean =>
    !plannedIds.has(idOfObject(object)) && (isPruneDisabled("argocd", object) || isPruneDisabled("flux", object));
  return {
    name,
    namespace: all.flatMap(chartsOf)[0]?.namespace,
    values: chartIn(all, { addon: name }).values,
    objects: all.filter((object) => !stays(object)),
    hasNoHooks: true,
  };
}
