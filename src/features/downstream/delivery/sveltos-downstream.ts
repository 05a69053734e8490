/**
 * The platform of downstream clusters: Sveltos profiles that select `Cluster` objects of Cluster API by their labels.
 * Clusters with the same configuration of an add-on share a profile, and each of the others has its own. A change to
 * one cluster therefore does not affect the profiles of others.
 * Source: github.com/projectsveltos/addon-controller, v1.13.0: api/v1beta1/spec.go (`clusterSelector` is a selector of
 * Kubernetes, `matchExpressions` included).
 */
import type { AddonPlan, ClusterFacts, KubernetesObject } from "../../../addons/addon.ts";
import { withoutUndefined } from "../../../addons/merge.ts";
import type { ClusterSelector } from "../../../addons/sveltos-cluster.ts";
import { addonProfiles, type ProfileSpec, sveltosAddons } from "../../gitops/delivery/sveltos.ts";
import {
  type NamespaceProfile,
  namespaceOwners,
  namespaceProfile,
  withOwners,
} from "../../gitops/delivery/sveltos-namespaces.ts";
import { onlyDownstream } from "../plan/object-names.ts";
import { guarded } from "./sveltos-guards.ts";

/** Annotations of a `Cluster` for templates, in addition to its specification. */
export const downstreamAnnotations = {
  id: "orrery/id",
  loadBalancers: "orrery/load-balancers",
  asn: "orrery/asn",
  dns: "orrery/dns",
} as const;

/** Unique placeholders, as long as real values. */
const placeholders = { id: 990_415, asn: 4_199_904_150, loadBalancers: "240.77.16.0/28", dns: "240.78.160.10" };

export interface DownstreamPlatform {
  name: string;
  own: Record<string, string>;
  labels: Record<string, string>;
  /** Add-ons, planned with {@link downstreamFacts}. */
  addons: readonly AddonPlan[];
  facts: ClusterFacts;
}

/** Returns facts with placeholders for values that a template cannot read from the specification of a `Cluster`. */
export function downstreamFacts(facts: ClusterFacts, hasTenants = false): ClusterFacts {
  const { addresses } = facts;
  return {
    ...facts,
    addresses: {
      ...addresses,
      clusterId: placeholders.id,
      ownLoadBalancerRanges: addresses.loadBalancerRanges,
      ...(hasTenants ? { dnsServiceAddresses: [placeholders.dns] } : {}),
      // Other forms need other objects, so the cluster does not share them.
      ...(/[-,]/.test(addresses.loadBalancerRanges.join()) ? {} : { loadBalancerRanges: [placeholders.loadBalancers] }),
      ...(addresses.bgp ? { bgp: { ...addresses.bgp, ciliumAsn: placeholders.asn } } : {}),
    },
  };
}

export function downstreamValues({ addresses }: ClusterFacts, hasTenants = false): Record<string, string> {
  return {
    ...(hasTenants ? { [downstreamAnnotations.dns]: addresses.dnsServiceAddresses.join(",") } : {}),
    [downstreamAnnotations.id]: String(addresses.clusterId),
    [downstreamAnnotations.loadBalancers]: addresses.loadBalancerRanges.join(","),
    ...(addresses.bgp ? { [downstreamAnnotations.asn]: String(addresses.bgp.ciliumAsn) } : {}),
  };
}

export function selectingLabels(addons: readonly AddonPlan[]): Record<string, string> {
  return Object.assign({}, ...addons.map(({ template }) => template?.selector ?? {}));
}

/** @param tenant add-ons that tenants can select, even if no other cluster has them; undefined without tenants */
export function downstreamProfiles(
  clusters: readonly DownstreamPlatform[],
  tenant?: DownstreamPlatform,
): KubernetesObject[] {
  const rendered = clusters.map((cluster) => {
    const profiles = addonProfiles(sveltosAddons(cluster.addons), cluster.facts);
    const unshared = unsharedAddons(cluster);
    const own = [...unshared].flatMap((addon) => profiles.get(addon) ?? []);
    /** Final names of profiles and ConfigMaps, as far as they are known. */
    const names = new Map(own.map(({ metadata: { name } }) => [name, `${cluster.name}-${name}`]));
    return { cluster, profiles, unshared, names };
  });
  const done = new Map<string, KubernetesObject>();
  const offer = (addon: string, source: DownstreamPlatform) => {
    for (const object of tenantProfiles(addon, source, clusters, done))
      done.set(`${object.kind} ${object.metadata.name}`, object);
  };
  // Processes dependencies first, so that their names are final.
  for (const addon of dependenciesFirst(clusters)) {
    const having = rendered.filter(({ profiles }) => profiles.has(addon));
    const sharing = having.filter(({ unshared }) => !unshared.has(addon));
    const alike = largestGroup(sharing, ({ profiles, names }) =>
      JSON.stringify(named(profiles.get(addon) ?? [], names)),
    );
    const getting = alike.map(({ cluster }) => cluster);
    const first = alike[0] ?? having.find(({ cluster }) => !isPrivate(addon, cluster));
    // A tenant would wait for the profile of another cluster, or get its settings.
    const isApart = tenant && first && dependsOnOwn(first.profiles.get(addon) ?? [], first.names);
    if (isApart) offer(addon, first.cluster);
    const shared = isApart ? undefined : commonSelector(addon, getting, clusters);
    for (const { cluster, profiles, names } of having) {
      const objects = profiles.get(addon) ?? [];
      const common = getting.includes(cluster) ? shared : undefined;
      const prefix = common ? "downstream" : cluster.name;
      for (const { metadata } of objects) names.set(metadata.name, `${prefix}-${metadata.name}`);
      for (const object of named(objects, names))
        done.set(`${object.kind} ${object.metadata.name}`, selecting(object, common ?? { matchLabels: cluster.own }));
    }
  }
  if (tenant && !done.has("ClusterProfile downstream-crossplane")) offer("crossplane", tenant);
  if (tenant && !done.has("ClusterProfile downstream-crossplane-helm-objects")) offer("crossplane-helm", tenant);
  const isProfile = ({ kind }: KubernetesObject) => Number(kind === "ClusterProfile");
  const objects = [...done.values()].sort((a, b) => isProfile(a) - isProfile(b));
  const namespaces = namespaceProfiles(tenant ? [...clusters, tenant] : clusters);
  return guarded(withOwners(objects, namespaceOwners(objects, namespaces)), namespaces);
}

/** Returns the add-ons of the catalogue that each add-on waits for, in any of the clusters. */
export function sharedDependencies(clusters: readonly DownstreamPlatform[]): Map<string, string[]> {
  const dependencies = new Map<string, string[]>();
  for (const cluster of clusters) {
    for (const { name, after } of cluster.addons) {
      const shared = after.filter((other) => !isPrivate(other, cluster));
      dependencies.set(name, [...new Set([...(dependencies.get(name) ?? []), ...shared])]);
    }
  }
  return dependencies;
}

/** Sorting is not enough, because `after` can give an add-on more dependencies than its dependents in other clusters have. */
function dependenciesFirst(clusters: readonly DownstreamPlatform[]): string[] {
  const open = sharedDependencies(clusters);
  const take = (name: string): string[] => {
    const before = open.get(name) ?? [];
    return open.delete(name) ? [...before.flatMap(take), name] : [];
  };
  return [...open.keys()].sort(inOrder(clusters)).flatMap(take);
}

function isPrivate(addon: string, { addons }: DownstreamPlatform): boolean {
  return addons.some(({ name, template }) => name === addon && template?.isPrivate);
}

/** Returns a cluster's own add-ons, and those that wait for one: Sveltos deploys a profile with its dependencies. */
function unsharedAddons({ addons }: DownstreamPlatform): Set<string> {
  const names = new Set<string>();
  for (const { name, template, after } of addons) {
    if (template?.isPrivate || after.some((other) => names.has(other))) names.add(name);
  }
  return names;
}

/**
 * The profiles of one cluster take over from shared ones, which have the default tier 100. Otherwise they would wait for
 * each other: Sveltos only removes a chart's shared profile, and its dependencies, after its successor has started.
 */
const ownTier = 99;

function selecting(object: KubernetesObject, selector: ClusterSelector): KubernetesObject {
  if (object.kind !== "ClusterProfile") return object;
  const isForOne = onlyDownstream.key in selector.matchLabels;
  const matchExpressions = [onlyDownstream, ...(selector.matchExpressions ?? [])];
  const selection = isForOne
    ? { clusterSelector: selector, tier: ownTier }
    : { clusterSelector: { ...selector, matchExpressions } };
  return { ...object, spec: { ...(object.spec as ProfileSpec), ...selection } };
}

/** Returns the possible profiles of namespaces: shared ones first, and dependencies before their dependents. */
function namespaceProfiles(clusters: readonly DownstreamPlatform[]): NamespaceProfile[] {
  const order = inOrder(clusters);
  const all = clusters
    .flatMap(({ name: cluster, addons }) =>
      addons.map(({ name, namespace }) => ({
        cluster,
        addon: name,
        profile: namespaceProfile({ name, namespace: namespace.name }),
      })),
    )
    .sort((a, b) => order(a.addon, b.addon));
  return [
    ...all.map(({ addon, profile }) => ({ addon, name: `downstream-${profile}` })),
    ...all.map(({ addon, profile, cluster }) => ({ addon, name: `${cluster}-${profile}` })),
  ];
}

function dependsOnOwn(objects: readonly KubernetesObject[], names: ReadonlyMap<string, string>): boolean {
  const before = objects.flatMap(({ spec }) => (spec as ProfileSpec | undefined)?.dependsOn ?? []);
  return before.some((name) => names.has(name) && names.get(name) !== `downstream-${name}`);
}

/** Returns the profiles of an add-on for clusters that are not in the stack file. They only depend on shared profiles. */
function tenantProfiles(
  addon: string,
  source: DownstreamPlatform,
  clusters: readonly DownstreamPlatform[],
  done: ReadonlyMap<string, KubernetesObject>,
): KubernetesObject[] {
  const profiles = addonProfiles(sveltosAddons(source.addons), source.facts);
  const names = new Map([...profiles.values()].flat().map(({ metadata: { name } }) => [name, `downstream-${name}`]));
  const objects = named(profiles.get(addon) ?? [], names);
  const exists = (name: string) =>
    done.has(`ClusterProfile ${name}`) || objects.some(({ metadata }) => metadata.name === name);
  const labels = source.addons.find(({ name }) => name === addon)?.template?.selector ?? {};
  const clusterSelector = commonSelector(addon, [{ ...source, labels }], clusters);
  return objects.map((object) => {
    if (object.kind !== "ClusterProfile") return object;
    const spec = object.spec as ProfileSpec;
    const own = { ...object, spec: withoutUndefined({ ...spec, dependsOn: spec.dependsOn?.filter(exists) }) };
    return selecting(own, clusterSelector ?? { matchLabels: labels });
  });
}

/**
 * Groups the add-ons of all clusters: one version for the largest group of clusters, and one for each of the others.
 * @param textOf returns the configuration of an add-on for a cluster as text, for comparison
 */
export function groupByContent<T extends DownstreamPlatform>(
  clusters: readonly T[],
  textOf: (cluster: T, addon: AddonPlan) => string,
): { name: string; addon: AddonPlan; cluster: T; selector: ClusterSelector }[] {
  const names = [...new Set(clusters.flatMap(({ addons }) => addons.map(({ name }) => name)))];
  return names.sort(inOrder(clusters)).flatMap((name) => {
    const having = clusters.flatMap((cluster) => {
      const addon = cluster.addons.find((each) => each.name === name);
      return addon ? [{ cluster, addon }] : [];
    });
    const alike = largestGroup(
      having.filter(({ cluster }) => !isPrivate(name, cluster)),
      ({ cluster, addon }) => textOf(cluster, addon),
    );
    const getting = alike.map(({ cluster }) => cluster);
    const common = commonSelector(name, getting, clusters);
    const [first] = alike;
    const rest = common ? having.filter((each) => !alike.includes(each)) : having;
    return [
      ...(common && first ? [{ name: `downstream-${name}`, ...first, selector: common }] : []),
      ...rest.map((each) => ({
        name: `${each.cluster.name}-${name}`,
        ...each,
        selector: { matchLabels: each.cluster.own },
      })),
    ];
  });
}

function largestGroup<T>(all: readonly T[], textOf: (one: T) => string): T[] {
  const groups = [...Map.groupBy(all, textOf).values()];
  return groups.reduce<T[]>((largest, group) => (group.length > largest.length ? group : largest), []);
}

/**
 * Selector for exactly the clusters that get an add-on by its labels: not those that have the labels for another
 * add-on, or disable this one. Undefined if one of them lacks some of its labels.
 */
function commonSelector(
  name: string,
  getting: readonly DownstreamPlatform[],
  clusters: readonly DownstreamPlatform[],
): ClusterSelector | undefined {
  const matchLabels = getting[0]?.addons.find((addon) => addon.name === name)?.template?.selector ?? {};
  const isFound = ({ labels }: DownstreamPlatform) =>
    Object.entries(matchLabels).every(([key, value]) => labels[key] === value);
  if (!getting.every(isFound)) return undefined;
  const others = clusters.filter((cluster) => isFound(cluster) && !getting.includes(cluster));
  const [key] = others.flatMap(({ own }) => Object.keys(own));
  if (key === undefined) return { matchLabels };
  const values = others.map(({ own }) => own[key] ?? "").sort();
  return { matchLabels, matchExpressions: [{ key, operator: "NotIn", values }] };
}

/** Sorts the names of add-ons so that each comes after its dependencies in every cluster. */
function inOrder(clusters: readonly DownstreamPlatform[]): (one: string, other: string) => number {
  const after = new Map<string, Set<string>>();
  for (const { addons } of clusters) {
    for (const addon of addons) {
      const before = after.get(addon.name) ?? new Set<string>();
      for (const name of addon.after) for (const each of [name, ...(after.get(name) ?? [])]) before.add(each);
      after.set(addon.name, before);
    }
  }
  const depth = (name: string) => after.get(name)?.size ?? 0;
  return (one, other) => depth(one) - depth(other) || (one < other ? -1 : 1);
}

/** Returns objects with their final names, with templates instead of placeholders, and for downstream clusters only. */
function named(objects: readonly KubernetesObject[], names: ReadonlyMap<string, string>): KubernetesObject[] {
  const nameOf = (name: string) => names.get(name) ?? name;
  return objects.map((object) => {
    const metadata = { ...object.metadata, name: nameOf(object.metadata.name) };
    if (object.kind !== "ClusterProfile") return { ...object, metadata, data: templated(object.data) };
    // The management cluster has its own delivery.
    const { clusterRefs: _, ...spec } = object.spec as ProfileSpec;
    const renamed = withoutUndefined({
      dependsOn: spec.dependsOn?.map(nameOf),
      policyRefs: spec.policyRefs?.map((each) => (each.name ? { ...each, name: nameOf(each.name) } : each)),
      helmCharts: spec.helmCharts?.map((chart) => ({
        ...chart,
        valuesFrom: chart.valuesFrom.map((each) => ({ ...each, name: nameOf(each.name) })),
      })),
    });
    return { ...object, metadata, spec: { ...spec, ...renamed } };
  });
}

function templated(data: unknown): Record<string, string> {
  const annotation = (name: keyof typeof downstreamAnnotations) =>
    `{{ index .Cluster.metadata.annotations "${downstreamAnnotations[name]}" }}`;
  const entries = Object.entries(data as Record<string, string>).map(([key, text]) => [
    key,
    replacePlaceholders(text, annotation),
  ]);
  return Object.fromEntries(entries);
}

/** The placeholder of the ASN contains that of the ID, so it comes first. */
const replacementOrder = ["loadBalancers", "dns", "asn", "id"] as const;

/** Returns each placeholder with the value of a cluster. */
export function placeholderValues(facts: ClusterFacts): [string, string][] {
  const annotations = downstreamValues(facts, true);
  return replacementOrder.map((name) => [String(placeholders[name]), annotations[downstreamAnnotations[name]] ?? "0"]);
}

export function replacePlaceholders(text: string, word: (name: keyof typeof downstreamAnnotations) => string): string {
  return replacementOrder.reduce((all, name) => all.replaceAll(String(placeholders[name]), word(name)), text);
}
