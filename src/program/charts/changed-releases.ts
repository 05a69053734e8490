/** Lists the Helm releases of a stack, and compares them with its state. It makes no request. */
import { isDeepStrictEqual } from "node:util";
import type { AddonPlan, Chart, Values } from "../../addons/addon.ts";
import { archivePath } from "../../addons/charts/archive.ts";
import { deliveryNamed, isByPulumi } from "../../addons/delivery/delivery.ts";
import { engineObjectsOf } from "../../addons/delivery/engine-objects.ts";
import { releaseIn } from "../../addons/delivery/release-inputs.ts";
import { hasSameValues, inputsField } from "../../addons/delivery/stored-inputs.ts";
import { mergeValues } from "../../addons/merge.ts";
import { entryOf } from "../../addons/versions/upgrade-rules.ts";
import { leavesOf } from "../../config/leaf-values.ts";
import { pathOf } from "../../config/problems.ts";
import { valueAt } from "../../config/schema-tree.ts";
import { keysIn, replaceIn } from "../../config/secret-text.ts";
import type { Deployed } from "../../model/facts.ts";
import { types } from "../../model/resource-types.ts";
import type { ReleaseOwner } from "../../operations/charts/kept-claims.ts";
import { sha256 } from "../../util/checksums.ts";
import { type ChartsPlan, chartKey, deliveringObjects } from "./planned-charts.ts";
import { hasRenderedAddons } from "./rendered-addons.ts";
import { valueDigests } from "./running-charts.ts";
import { isSameVersion, storedCharts } from "./stored-charts.ts";

export interface PlannedRelease extends ReleaseOwner {
  /** Name of the downstream cluster that it runs in. @default the stack's own cluster */
  cluster?: string;
  chart: Chart;
  /** Helm values, in which secrets are still references. */
  values: Values;
  /**
   * `release`: Pulumi installs the Helm release. `object`: Pulumi applies an object that requests it from Argo CD, Flux
   * or Sveltos. `git`: that object comes from Git, so the state has neither.
   */
  source: "release" | "object" | "git";
  /** Path of its settings below `orrery:cluster`. */
  path: string;
  kubernetes: string;
  /** All add-ons of its cluster. */
  neighbors: readonly AddonPlan[];
}

export interface ChangedRelease extends PlannedRelease {
  /** Deployed version. @default the state does not have the release */
  from?: string;
  /** Whether Helm installs it without the records of an earlier release, so that it deletes nothing. */
  isFresh: boolean;
  isSameChart: boolean;
  /** Whether it comes from Git, and the state does not show whether it has changed. @default false */
  isUnrecorded?: boolean;
  /** The deployed Helm values. @default the state does not have them */
  storedValues?: Values;
  /** Deployed values that contain secrets. */
  storedSecrets: string[];
}

export function keyOf({ name, cluster }: PlannedRelease): string {
  return chartKey({ addon: name, cluster });
}

export function plannedReleases(plan: ChartsPlan): PlannedRelease[] {
  const { addons, facts, config, managed = [] } = plan;
  const here = { kubernetes: facts.release.kubernetes, neighbors: addons };
  const own = addons.flatMap(({ name, chart, namespace, values, delivery, fromGit }): PlannedRelease | [] => {
    if (!chart) return [];
    const source = fromGit ? "git" : isByPulumi(delivery) ? "release" : "object";
    const application = deliveryNamed(delivery).bypassesHelm ? name : undefined;
    return {
      ...here,
      name,
      namespace: namespace.name,
      chart,
      values,
      source,
      application,
      path: pathOf(["addons", name]),
    };
  });
  const others = managed.flatMap((each): PlannedRelease[] => {
    const { name: cluster, addons: neighbors, placeholders, settingsKeys, helpers } = each;
    const filled = (values: Values): Values =>
      JSON.parse(placeholders.reduce((text, [from, to]) => text.replaceAll(from, to), JSON.stringify(values)));
    const [place] = settingsKeys;
    const releases = neighbors.flatMap(({ name, chart, namespace, values }): PlannedRelease | [] => {
      // Sveltos and Argo CD apply published manifests without Helm.
      if (!chart || chart.manifests) return [];
      const written = settingsKeys.find((keys) => valueAt(config, [...keys, "addons", name]));
      return {
        ...{ name, namespace: namespace.name, cluster, chart, values: filled(values), neighbors },
        source: hasRenderedAddons(plan) ? "git" : "object",
        application: deliveryNamed(config.downstream?.platform).bypassesHelm ? `${cluster}-${name}` : undefined,
        path: pathOf([...(written ?? place), "addons", name]),
        kubernetes: each.facts.release.kubernetes,
      };
    });
    const ofHelpers = helpers.map(
      ({ title: _, ...helper }): PlannedRelease => ({ ...here, ...helper, source: "release", path: pathOf(place) }),
    );
    return [...releases, ...ofHelpers];
  });
  return [...own, ...others];
}

/** Additional data that the state stores about Helm releases, because their resources lack it. Keyed by `keyOf`. */
interface ChartRecords {
  /** Digests of the version and the values of releases from Git. */
  gitCharts?: Record<string, string>;
  /** Paths of the values that contain secrets. When a program reads its state, secrets look like any other value. */
  secretValues?: Record<string, string[]>;
  /** The `after` lists that the stack file gives built-in add-ons. Editing them changes no resource. */
  addonOrder?: Record<string, string[]>;
}

function addonOrderOf({ config }: ChartsPlan): ChartRecords["addonOrder"] {
  const entries = Object.entries(config.addons).flatMap(([name, addon]) =>
    typeof addon === "object" && addon.after && entryOf(name) ? [[name, addon.after]] : [],
  );
  return entries.length > 0 ? Object.fromEntries(entries) : undefined;
}

export function hasNewOrder(plan: ChartsPlan, deployed: Deployed): boolean {
  return !isSame(storedRecords(deployed).addonOrder, addonOrderOf(plan));
}

function storedRecords({ resources }: Deployed): ChartRecords {
  return resources.outputsOf(types.platformAddons) ?? {};
}

export function chartRecords(plan: ChartsPlan, deployed: Deployed): ChartRecords {
  const releases = plannedReleases(plan);
  const { secretValues } = storedRecords(deployed);
  const digests = releases.flatMap((each) => (each.source === "git" ? [[keyOf(each), digestOf(each)]] : []));
  const paths = releases.flatMap((each) => {
    if (each.source !== "release") return [];
    const planned = flat(each.values);
    // A secret that was removed from the values stays deployed until the upgrade succeeds, so its path stays listed.
    const earlier = (secretValues?.[each.name] ?? []).filter(
      (path) => flat(deployed.chartOf?.(each.name)?.values).get(path) !== planned.get(path),
    );
    const all = [...new Set([...secretPaths(each), ...earlier])];
    return all.length > 0 ? [[each.name, all]] : [];
  });
  const addonOrder = addonOrderOf(plan);
  return {
    ...(addonOrder && { addonOrder }),
    ...(digests.length > 0 && { gitCharts: Object.fromEntries(digests) }),
    ...(paths.length > 0 && { secretValues: Object.fromEntries(paths) }),
  };
}

/**
 * Returns a function that tells, for a `keyOf` key, whether a Helm release from Git still has the version and values of
 * the last `up`. The function returns undefined if that `up` had no such release.
 */
export function gitChartStates(
  plan: ChartsPlan,
  deployed: Deployed,
): (key: string) => "unchanged" | "changed" | undefined {
  const { gitCharts = {} } = storedRecords(deployed);
  return (key) => {
    if (gitCharts[key] === undefined) return undefined;
    const release = plannedReleases(plan).find((each) => keyOf(each) === key);
    return release && digestOf(release) === gitCharts[key] ? "unchanged" : "changed";
  };
}

export function secretPaths({ values }: PlannedRelease): string[] {
  return [...flat(values)].flatMap(([path, leaf]) => (keysIn(String(leaf)).length > 0 ? path : []));
}

function digestOf({ chart, values }: PlannedRelease): string {
  return sha256(JSON.stringify([chart.name, chart.version, values])).slice(0, 12);
}

function flat(values: unknown): Map<string, unknown> {
  return new Map(leavesOf(values ?? {}).map(({ path, leaf }) => [pathOf(path), leaf]));
}

/** Compares Helm values. An empty list or null differs from a missing key, because it overrides the chart's default. */
function isSame(stored: unknown, planned: unknown): boolean {
  const [one, other] = [stored, planned].map((values) => JSON.parse(JSON.stringify(values ?? {})));
  return isDeepStrictEqual(one, other);
}

export function withSecrets(values: Values, secrets: Readonly<Record<string, string>>): Values {
  return replaceIn(values, Object.keys(secrets), Object.values(secrets));
}

/**
 * Returns whether Pulumi's Kubernetes provider will upgrade a release whose chart is unchanged, such as one that a
 * user has changed with `helm`: a refresh stores that change in the outputs, and the upgrade reverts it.
 * Source: pulumi-kubernetes v4.32.0, helm_release.go (`Diff`, `Read`).
 */
function isUpgraded(outputs: Values, release: PlannedRelease, secrets: Readonly<Record<string, string>>): boolean {
  const inputs = (outputs[inputsField] ?? outputs) as Values;
  const [values, recorded] = [withSecrets(release.values, secrets), (outputs.values ?? {}) as Values];
  const addon = release.neighbors.find(({ name }) => name === release.name);
  return (
    valueAt(outputs, ["status", "status"]) === "failed" ||
    !isSameVersion(String(outputs.version), release.chart.version) ||
    !isSame(inputs.values, values) ||
    !hasSameValues(recorded, mergeValues(recorded, values)) ||
    (addon !== undefined && (inputs.timeout !== addon.timeoutSeconds || Boolean(inputs.skipAwait) !== !addon.awaited))
  );
}

const secretName = /(passw(or)?d|token|(client|api)_?secret|(api|access|private)_?key)$/i;

/** By add-on: whether `up` upgrades its release although the state has the same chart and values. */
export type ForcedReleases = ReadonlyMap<string, { isForced: boolean }>;

/** Returns the Helm releases that are new, or whose chart or values change. @param secrets of the stack, by key */
export function changedReleases(
  plan: ChartsPlan,
  deployed: Deployed,
  secrets: Readonly<Record<string, string>>,
  forced?: ForcedReleases,
): ChangedRelease[] {
  const { resources } = deployed;
  const versionOf = storedCharts(deployed);
  const { gitCharts, secretValues } = storedRecords(deployed);
  const handed = engineObjectsOf(plan.addons, plan.facts);
  const storedDigest = valueDigests(resources.objects());
  const plannedDigest = valueDigests(deliveringObjects(plan));
  const requests = resources
    .within(types.platformAddons)
    .objects()
    .map((outputs) => releaseIn(outputs[inputsField] ?? outputs));
  const helmReleases = resources.ofType(types.helmRelease).map(({ outputs }) => outputs);

  return plannedReleases(plan).flatMap((release): ChangedRelease | [] => {
    const { name, namespace, cluster, chart, source } = release;
    if (source === "release") {
      const stored = helmReleases.find((each) => each.name === name && each.namespace === namespace);
      const isSameChart = stored?.chart === archivePath(chart);
      if (isSameChart && !forced?.get(name)?.isForced && !isUpgraded(stored, release, secrets)) return [];
      const leaves = flat(stored?.values);
      // Also guess secrets by their keys: the state can lack their paths, and a user can add one with `helm`.
      const likely = [...leaves].flatMap(([path, leaf]) =>
        secretName.test(path) && String(leaf).length >= 8 ? path : [],
      );
      const paths = [...(secretValues?.[name] ?? []), ...secretPaths(release), ...likely];
      return {
        ...{ ...release, isSameChart, isFresh: !stored, storedValues: stored?.values as Values | undefined },
        from: stored ? String(stored.version) : versionOf({ addon: name }),
        storedSecrets: paths.map((path) => leaves.get(path)).filter((leaf) => typeof leaf === "string"),
      };
    }
    const id = { addon: name, cluster };
    const isNewCluster = cluster !== undefined && source === "object" && !deployed.downstream?.has(cluster);
    const from = isNewCluster ? undefined : versionOf(id);
    const isSameChart = isSameVersion(from, chart.version);
    const stored = cluster ? undefined : requests.find((each) => each.name === name && each.values);
    const isUnchanged = (): boolean => {
      if (source === "git") return gitCharts?.[keyOf(release)] === digestOf(release);
      if (cluster) return isSameChart && storedDigest(id) === plannedDigest(id);
      const planned = handed
        .get(name)
        ?.objects.map(releaseIn)
        .find(({ values }) => values);
      return isSameChart && stored?.delivery === planned?.delivery && isSame(stored?.values, planned?.values);
    };
    if (isUnchanged()) return [];
    const isUnrecorded =
      source === "git" && !gitCharts && !stored && (cluster ? deployed.outputs !== undefined : isSameChart);
    return {
      ...release,
      from,
      isSameChart,
      isUnrecorded,
      isFresh: isNewCluster,
      storedValues: stored?.values,
      storedSecrets: [],
    };
  });
}
