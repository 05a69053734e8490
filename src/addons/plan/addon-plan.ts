import { builtInFiles, catalogue } from "../../catalogue/index.ts";
import { type ClusterConfig, either, suggestion } from "../../config/index.ts";
import { toEnable, withEditPaths } from "../../config/problems.ts";
import { type ClusterFacts, groupOf, type MachineRequirement } from "../../model/facts.ts";
import type { Addon, AddonPlan, AddonTemplate, KubernetesObject, Platform, Problem, Values } from "../addon.ts";
import { deliveryNamed } from "../delivery/delivery.ts";
import { mergeValues, withoutPaths, withoutUndefined } from "../merge.ts";
import { ownershipProblems } from "../ownership/stack-keys.ts";
import {
  effectiveChart,
  isOtherVersion,
  selectVersion,
  withOverrides,
  withOwnVersions,
} from "../versions/chart-version.ts";
import { hasListedKeys } from "../versions/listed-keys.ts";
import { overrideProblems } from "../versions/version-problems.ts";
import { hasAddonFile } from "./addon-folder.ts";
import { withNamespaces } from "./addon-namespaces.ts";
import { detailsOf, isChosen, type Selected, selectAddons } from "./addon-selection.ts";
import { dependenciesOf } from "./capabilities.ts";
import { withCephDrivers } from "./ceph-drivers.ts";
import { gitDependencyProblems, isByGit, missingEngines, undeliverable } from "./delivery-problems.ts";
import { dnsDomainProblems, dnsDomainValues } from "./dns-domain.ts";
import { addonParts } from "./feature-addons.ts";
import { allowDataLossProblems } from "./lost-volumes.ts";
import { nameCollisions, repeatedObjects } from "./name-collisions.ts";
import { inOrder, withoutTransitive } from "./order.ts";
import { builtInGroups, builtInNamespaces, ownDefinerOf, withOwnAddons } from "./own-addons.ts";
import { secretNamespaceProblems } from "./own-secrets.ts";
import { providedNameProblems } from "./provided-names.ts";
import { unavailableServices } from "./service-urls.ts";
import { withChosenLogin } from "./spegel-login.ts";
import { unplacedPods } from "./unplaced-pods.ts";
import { fixedValueProblems, otherKinds } from "./value-types.ts";

export type { AddonPlan } from "../addon.ts";

/**
 * Plans a cluster's add-ons with their values and their order.
 * @param known the catalogue; tests use another one
 * @param target where the add-ons go. For a Git repository, a missing Argo CD, Flux or Sveltos isn't a problem, because
 * another tool can have installed it
 * @returns the add-ons in the order in which they are applied, and all problems with paths below `orrery:cluster`. Do
 * not use the add-ons if there are problems
 */
export function planAddons(
  config: ClusterConfig,
  cluster: ClusterFacts,
  known: readonly Addon[] = catalogue(),
  target: "cluster" | "repository" = "cluster",
): { addons: AddonPlan[]; problems: Problem[] } {
  const facts = withOverrides(cluster, config);
  const isDownstream = Boolean(facts.clusterApi);
  // The catalogue's list of value keys only fits certain chart versions. For other versions, the values are compared
  // with the chart itself, after its download.
  const hasKnownKeys = (addon: Addon): boolean =>
    !isOtherVersion(addon, facts) && hasListedKeys(addon, selectVersion(addon, facts).version, facts);
  const versioned = known.map((addon) =>
    isChosen(addon, config) && !hasKnownKeys(addon) ? { ...addon, valueKeys: undefined } : addon,
  );
  const placed = withNamespaces(
    config,
    versioned.map((addon) => withChosenLogin(addon, config)),
    isDownstream,
  );
  const { entries, problems: ofOwn } = withOwnAddons(withOwnVersions(config, facts), placed.entries);
  const { selected, invalid, hasUnknown, problems } = selectAddons(config, entries);
  problems.push(...placed.problems, ...ofOwn, ...overrideProblems(config, known, isDownstream));
  const chosen = [...selected.map(({ addon }) => addon), ...invalid];
  problems.push(...allowDataLossProblems(config, chosen, entries));
  problems.push(...ownershipProblems(config, chosen), ...providedNameProblems(config, known, selected, facts));
  // If a custom add-on installs the network plugin that `provided` names, `cni` does not count as another tool's.
  const hasOwnPlugin = selected.some(
    ({ addon }) => !known.some(({ name }) => name === addon.name) && addon.provides?.(facts, {}).includes("cni"),
  );
  const external = config.provided.filter((capability) => capability !== "cni" || !hasOwnPlugin);
  const { dependencies, providers, problems: unmet } = dependenciesOf(selected, entries, facts, external, invalid);
  const deliveries = { selected, facts, providers };
  // A delivery has the same name as the add-on that installs its engine: argocd, flux or sveltos.
  const hasEngine = (delivery: string): boolean =>
    invalid.some(({ name }) => name === delivery) || external.includes(`delivery:${delivery}`);
  if (target === "cluster") unmet.push(...missingEngines(deliveries, hasEngine));
  problems.push(...undeliverable(deliveries), ...dnsDomainProblems(facts, selected, known));
  unmet.push(...unavailableServices(selected, entries, config.provided, invalid, facts));
  // Unmet needs are not reported beside an unknown add-on name, which can be a typo of the add-on that would meet them.
  if (!hasUnknown) problems.push(...unmet);
  const configured = Object.fromEntries(selected.map(({ addon, settings }) => [addon.name, settings]));
  for (const one of selected) problems.push(...settingsProblems(one, facts, configured));
  const order = inOrder(dependencies);
  if ("cycle" in order) {
    problems.push({
      path: "addons",
      message: `dependency cycle: ${order.cycle.join(" -> ")}`,
      hint: cycleHint(order.cycle, config),
    });
    return { addons: [], problems };
  }
  // Each downstream cluster has a namespace of its name for the workloads that manage it.
  const downstream = Object.keys(config.downstream?.clusters ?? {});
  const namespaces = new Set([...selected.map(({ addon }) => addon.namespace.name), ...downstream]);
  const isCustom = ({ addon, settings }: Selected): boolean =>
    (hasAddonFile(addon.name) ? !builtInFiles().has(addon.name) : !known.some(({ name }) => name === addon.name)) &&
    !addon.provides?.(facts, settings).includes("cni");
  const ofPlatform = [...selected.flatMap((one) => (isCustom(one) ? [] : one.addon.namespace.name)), ...downstream];
  const platform = {
    settings: configured,
    namespaces: [...namespaces].sort(),
    customNamespaces: [...namespaces].filter((name) => !ofPlatform.includes(name)),
  };
  const contentOf = contentFor(selected, facts, platform);
  const anywhere = new Map<string, typeof contentOf>();
  const templateOf = (one: Selected, isPrivate: boolean): AddonTemplate | undefined => {
    const { templates } = deliveryNamed(one.delivery);
    if (!templates) return undefined;
    const ofAll = anywhere.getOrInsertComputed(one.delivery, () =>
      contentFor(selected, templates.factsOf(facts), platform),
    );
    const selection = isPrivate
      ? { selector: {}, isPrivate }
      : { selector: templates.selectorOf(one.addon, facts.labels) };
    return { ...selection, ...(config.downstream && { skipsDownstream: true as const }), ...ofAll(one).content };
  };
  if (problems.length === 0) problems.push(...gitDependencyProblems(deliveries));
  const direct = withoutTransitive(dependencies, order.names);
  const byName = new Map(selected.map((entry) => [entry.addon.name, entry]));
  const addons = order.names.map((name) => {
    const one = byName.get(name) as Selected;
    const { catalogueValues, content } = contentOf(one);
    problems.push(...unknownValues(one.addon, catalogueValues));
    problems.push(...fixedValueProblems(one.addon, catalogueValues, one.values));
    problems.push(...otherKinds(catalogueValues, one.values, ["addons", name, "values"]));
    const template = templateOf(one, isDownstream && !known.some((addon) => addon.name === name));
    const hasManifests = detailsOf(config, name).manifests !== undefined && known.some((addon) => addon.name === name);
    if (hasManifests && ofOwn.length === 0) problems.push(...repeatedObjects(name, content));
    return {
      ...planAddon(one, direct.get(name) ?? [], facts, content, platform),
      ...(isByGit(one, deliveries) ? { fromGit: true as const } : {}),
      ...(template ? { template: { ...template, ...(hasManifests && { hasManifests }) } } : {}),
    };
  });
  const defined = kindsOf(chosen);
  const rest = entries.filter(({ name }) => !byName.has(name));
  const incomplete = new Set(unmet.map(({ path }) => path));
  const needsAddon = (object: KubernetesObject): boolean =>
    !external.includes(`crd:${groupOf(object.apiVersion)}`) && ownDefinerOf(object, config) === undefined;
  for (const addon of addons) {
    // Skip an add-on that already reports unmet needs, because the missing add-on would also define these kinds.
    if (incomplete.has(`addons.${addon.name}`)) continue;
    if (addon.objectsBefore.length > 0) {
      const others = kindsOf(chosen.filter(({ name }) => name !== addon.name));
      problems.push(...undefinedKinds(addon, addon.objectsBefore.filter(needsAddon), others, rest));
    }
    problems.push(...undefinedKinds(addon, addon.objects.filter(needsAddon), defined, rest));
  }
  problems.push(...secretConflicts(addons));
  // The add-ons of downstream clusters are not resources of Pulumi, and have their own checks.
  if (!isDownstream) {
    const existing = [...builtInNamespaces, ...chosen.map(({ namespace }) => namespace.name)];
    problems.push(...nameCollisions(addons, known), ...secretNamespaceProblems(addons, existing));
  }
  return { addons: withCephDrivers(addons, config, facts), problems };
}

/** Suggests how to break a dependency cycle. @param cycle names in which each add-on waits for the next one */
function cycleHint(cycle: readonly string[], config: ClusterConfig): string {
  const edits = cycle.slice(0, -1).flatMap((name, index) => {
    const { after, manifests } = detailsOf(config, name);
    const next = cycle[index + 1] ?? "";
    if (after?.includes(next)) return `remove ${next} from addons.${name}.after`;
    return manifests ? `move the objects in addons.${name}.manifests that need ${next} to another add-on` : [];
  });
  if (edits.length === 0) return "disable one of them, or the setting that requires the next one";
  return `${edits.join(", or ")}; CRDs can have their own add-on: docs/own-charts.md#install-crds-first`;
}

function secretConflicts(addons: readonly AddonPlan[]): Problem[] {
  const known = new Map<string, { addon: string; content: string }>();
  const problems: Problem[] = [];
  for (const addon of addons) {
    for (const { configKey, name, namespace, keys, labels = {}, manifest } of addon.secrets) {
      const content = JSON.stringify([configKey, keys, labels, manifest]);
      const before = known.get(`${namespace}/${name}`);
      known.set(`${namespace}/${name}`, before ?? { addon: addon.name, content });
      if (!before || before.content === content) continue;
      const message = `expects different content in the Secret ${namespace}/${name} than ${before.addon}`;
      problems.push({ path: `addons.${addon.name}`, message, hint: "disable one of them" });
    }
  }
  return problems;
}

/**
 * Returns what the add-ons require of the nodes' machine configuration, sorted by add-on name. In deployment order,
 * moving an add-on to another delivery would change the configuration of every node.
 */
export function machineRequirements(addons: readonly AddonPlan[]): MachineRequirement[] {
  const sorted = [...addons].sort((a, b) => (a.name < b.name ? -1 : 1));
  return sorted.flatMap(({ machine }) => machine);
}

function settingsProblems(
  { addon, settings, existingSecrets }: Selected,
  facts: ClusterFacts,
  configured: Values,
): Problem[] {
  return inSettings(addon, addon.check?.(facts, settings, configured, existingSecrets));
}

function inSettings(addon: Addon, problems: readonly Problem[] = []): Problem[] {
  return problems.map((problem) => ({
    ...withEditPaths(problem, (path) => `addons.${addon.name}.settings.${path}`),
    path: ["addons", addon.name, "settings", problem.path].filter(Boolean).join("."),
  }));
}

type Content = Omit<AddonTemplate, "selector">;

function contentFor(
  selected: readonly Selected[],
  facts: ClusterFacts,
  platform: Platform,
): (one: Selected) => { catalogueValues: Values; content: Content } {
  const wanted = valuesOfOthers(selected, facts);
  const withAdditions = (objects: KubernetesObject[] = []) =>
    withoutUndefined(addonParts().reduce((all, part) => part.objects?.(all, facts, platform.settings) ?? all, objects));
  return ({ addon, settings, values, omitValues }) => {
    const own = [
      addon.values?.(facts, settings, values) ?? {},
      ...dnsDomainValues(facts, addon),
      ...(wanted.get(addon.name) ?? []),
    ];
    const all = own.map(withoutUndefined).reduce(mergeValues);
    const catalogueValues = omitValues ? withoutPaths(all, omitValues) : all;
    const extended = (addon.extendedLists ?? []).map((key) => [
      key,
      [catalogueValues[key] ?? [], values[key] ?? []].flat(),
    ]);
    const content = {
      values: { ...mergeValues(catalogueValues, values), ...Object.fromEntries(extended) },
      objectsBefore: withAdditions(addon.objectsBefore?.(facts, settings)),
      objects: withAdditions(addon.objects?.(facts, settings, platform)),
    };
    return { catalogueValues, content };
  };
}

function valuesOfOthers(selected: readonly Selected[], facts: ClusterFacts): Map<string, Values[]> {
  const wanted = new Map<string, Values[]>();
  for (const { addon, settings } of selected) {
    for (const [name, values] of Object.entries(addon.valuesOfOthers?.(facts, settings) ?? {})) {
      wanted.set(name, [...(wanted.get(name) ?? []), values]);
    }
  }
  return wanted;
}

function planAddon(
  { addon, settings, delivery, existingSecrets, keepNamespace, timeoutSeconds, values }: Selected,
  after: string[],
  facts: ClusterFacts,
  content: Content,
  platform: Platform,
): AddonPlan {
  const objects = [...content.objectsBefore, ...content.objects];
  const ofFeatures = addonParts().flatMap((part) => part.secrets?.(objects, platform.settings) ?? []);
  const chart = effectiveChart(addon, facts);
  const warnings = [
    ...(addon.retired ? [addon.retired] : []),
    ...(addon.warnings?.(facts, settings, platform, content) ?? []),
    ...unplacedPods(facts, values, objects),
  ];
  const hazards = inSettings(addon, addon.hazards?.(facts, settings));
  return {
    ...(hazards.length > 0 ? { hazards } : {}),
    ...(warnings.length > 0 ? { warnings } : {}),
    name: addon.name,
    description: addon.description,
    version: chart?.version ?? "",
    delivery,
    ...(chart ? { chart } : {}),
    namespace: addon.namespace,
    ...(keepNamespace ? { keepNamespace } : {}),
    ...content,
    secrets: existingSecrets ? [] : [...(addon.secrets?.(facts, settings) ?? []), ...ofFeatures],
    after,
    provides: addon.provides?.(facts, settings) ?? [],
    machine: addon.machine?.(facts, settings) ?? [],
    workloads: addon.workloads?.(content.values) ?? [],
    awaited: addon.awaited ?? true,
    timeoutSeconds: timeoutSeconds ?? addon.timeoutSeconds ?? 600,
  };
}

/** Reports values that are not in the chart, because Helm ignores them silently. */
function unknownValues(addon: Addon, values: Record<string, unknown>): Problem[] {
  const known = addon.valueKeys ?? Object.keys(values);
  return Object.keys(values)
    .filter((key) => !known.includes(key))
    .map((key) => ({
      path: `addons.${addon.name}`,
      message: `the catalogue sets the chart value ${key}, which the chart does not have`,
      hint: suggestion(key, known) ?? `known are ${either(known)}`,
    }));
}

/** Returns the custom kinds that add-ons define, as `<apiVersion> <Kind>`. */
function kindsOf(addons: readonly Addon[]): Set<string> {
  const definitions = addons.flatMap((addon) => Object.entries(addon.definitions ?? {}));
  return new Set(
    definitions.flatMap(([apiVersion, { namespaced = [], clusterWide = [] }]) =>
      [...namespaced, ...clusterWide].map((kind) => `${apiVersion} ${kind}`),
    ),
  );
}

function undefinedKinds(
  addon: AddonPlan,
  objects: readonly KubernetesObject[],
  defined: ReadonlySet<string>,
  rest: readonly Addon[],
): Problem[] {
  return objects
    .filter(({ apiVersion }) => !builtInGroups.has(groupOf(apiVersion)))
    .filter(({ apiVersion, kind }) => !defined.has(`${apiVersion} ${kind}`))
    .map(({ apiVersion, kind, metadata }) => {
      const message = `applies ${kind} ${metadata.name} of ${apiVersion}, a kind that no enabled add-on defines`;
      const definers = rest.filter((entry) => kindsOf([entry]).has(`${apiVersion} ${kind}`));
      const hint = definers.length > 0 ? `enable ${either(definers.map(({ name }) => `addons.${name}`))}` : undefined;
      return { path: `addons.${addon.name}`, message, hint, edits: definers.map(({ name }) => toEnable(name)) };
    });
}
