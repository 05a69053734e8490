/**
 * Delivery `sveltos`: a `ClusterProfile` per add-on on the management cluster.
 * Source: github.com/projectsveltos/addon-controller, v1.13.0: api/v1beta1/spec.go (`helmCharts`, `policyRefs`,
 * `dependsOn`, `remoteURL`, `clusterSelector`, `clusterRefs`), controllers/handlers_helm.go (an existing release with
 * the same version and values is adopted), examples/; projectsveltos.github.io/sveltos/template/template/ (annotation
 * `projectsveltos.io/template` on a ConfigMap whose content is a template).
 */

import type { Addon, AddonPlan, AddonTemplate, ClusterFacts, KubernetesObject } from "../../../addons/addon.ts";
import { manifestsUrl } from "../../../addons/charts/archive.ts";
import { managementReference } from "../../../addons/sveltos-cluster.ts";
import { clusterLabel } from "../../../model/downstream-names.ts";
import { partOf } from "../../../operations/observed/origin.ts";
import { sha256 } from "../../../util/checksums.ts";
import { type DeliveredAddon, type DeliveredChart, deliveredBy, hasChart } from "./delivered.ts";
import { namespaceOwners, namespaceProfile, withOwners } from "./sveltos-namespaces.ts";
import { templateText } from "./sveltos-templates.ts";

const engineNamespace = "projectsveltos";

/** Returns the set of labels that this cluster has, or the first one, or a label with the add-on's name. */
export function selectorOf(addon: Addon, labels: Readonly<Record<string, string>>): Record<string, string> {
  const sets = addon.selectedBy ?? [];
  const own = sets.find((set) => Object.entries(set).every(([key, value]) => labels[key] === value));
  return { ...(own ?? sets[0] ?? { [addon.name]: "true" }) };
}

/** Fields of a ClusterProfile that refer to clusters and other objects. */
export interface ProfileSpec {
  clusterRefs?: unknown;
  clusterSelector?: { matchExpressions?: { values?: string[] }[] };
  dependsOn?: string[];
  policyRefs?: { name?: string }[];
  helmCharts?: { valuesFrom: { name: string }[] }[];
}

type Selection = Pick<AddonTemplate, "selector" | "skipsDownstream">;
type SveltosAddon = DeliveredAddon & Selection;

/** Returns the add-ons that Sveltos delivers, in order, with placeholders in their values and objects. */
export function sveltosAddons(addons: readonly AddonPlan[]): SveltosAddon[] {
  return deliveredBy("sveltos", addons).map(({ template, ...addon }) => ({ selector: {}, ...addon, ...template }));
}

/**
 * Returns Sveltos' objects for the add-ons of a cluster, with one profile for each namespace.
 * @param facts of the cluster, without placeholders
 */
export function sveltosProfiles(addons: readonly SveltosAddon[], facts: ClusterFacts): Map<string, KubernetesObject[]> {
  const profiles = [...addonProfiles(addons, facts)];
  const owners = namespaceOwners(
    profiles.flatMap(([, objects]) => objects),
    addons.map((addon) => ({ name: namespaceProfile(addon), addon: addon.name })),
  );
  return new Map(profiles.map(([name, objects]) => [name, withOwners(objects, owners)]));
}

/**
 * Returns the objects of each add-on, even if several have the same namespace. Namespace, chart and objects are separate
 * profiles, because Sveltos does not guarantee their order within one.
 */
export function addonProfiles(addons: readonly SveltosAddon[], facts: ClusterFacts): Map<string, KubernetesObject[]> {
  const last = new Map(addons.map(({ name, objects }) => [name, objects.length > 0 ? `${name}-objects` : name]));
  return new Map(addons.map((addon) => [addon.name, profilesOf(addon, last, facts)]));
}

function profilesOf(addon: SveltosAddon, last: ReadonlyMap<string, string>, facts: ClusterFacts): KubernetesObject[] {
  const { name, namespace, namespaceLabels, objectsBefore, objects } = addon;
  const profiles: KubernetesObject[] = [];
  const before = addon.after.map((other) => last.get(other) ?? other);
  const add = (profileName: string, content: readonly unknown[], dependsOn: readonly string[]) => {
    const configMap = templateMap(profileName, "objects.yaml", templateText(content, facts));
    profiles.push(configMap, profile(profileName, addon, dependsOn, { policyRefs: [referenceTo(configMap)] }));
    return profileName;
  };
  if (namespaceLabels) {
    const metadata = { name: namespace, labels: namespaceLabels };
    before.unshift(add(namespaceProfile(addon), [{ apiVersion: "v1", kind: "Namespace", metadata }], []));
  }
  if (objectsBefore.length > 0) before.push(add(`${name}-before`, objectsBefore, before));
  const manifests = addon.chart && manifestsUrl(addon.chart);
  if (manifests) profiles.push(profile(name, addon, before, { policyRefs: [{ remoteURL: { url: manifests } }] }));
  else if (hasChart(addon)) profiles.push(...sveltosChart(addon, before, facts));
  if (objects.length > 0) add(`${name}-objects`, objects, addon.chart ? [name] : before);
  return profiles;
}

/** @param dependsOn names of the profiles that must be deployed first */
export function sveltosChart(
  addon: DeliveredChart & SveltosAddon,
  dependsOn: readonly string[],
  facts: ClusterFacts,
): [values: KubernetesObject, profile: KubernetesObject] {
  const { name, chart, namespace, awaited, timeoutSeconds } = addon;
  const values = templateMap(`${name}-values`, "values.yaml", templateText([addon.values], facts));
  const takeOwnership = true;
  const helmChart = {
    repositoryName: name,
    repositoryURL: chart.repository,
    chartName: `${name}/${chart.name}`,
    chartVersion: chart.version,
    releaseName: name,
    releaseNamespace: namespace,
    helmChartAction: "Install",
    options: {
      // Visible in the release history, and identifies the values that a status of Sveltos refers to.
      description: `values ${sha256(JSON.stringify(values)).slice(0, 12)}`,
      wait: awaited,
      timeout: `${timeoutSeconds}s`,
      installOptions: { createNamespace: false, takeOwnership },
      upgradeOptions: { maxHistory: 3, upgradeCRDs: true, takeOwnership },
    },
    valuesFrom: [referenceTo(values)],
  };
  return [values, profile(name, addon, dependsOn, { helmCharts: [helmChart] })];
}

export function templateMap(name: string, key: string, text: string): KubernetesObject {
  const annotations = { "projectsveltos.io/template": "ok" };
  return {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { name, namespace: engineNamespace, labels: { ...partOf }, annotations },
    data: { [key]: text },
  };
}

export function referenceTo({ kind, metadata }: KubernetesObject): Record<string, unknown> {
  return { kind, name: metadata.name, namespace: metadata.namespace };
}

function profile(
  name: string,
  { selector, skipsDownstream }: Selection,
  dependsOn: readonly string[],
  content: Record<string, unknown>,
): KubernetesObject {
  return {
    apiVersion: "config.projectsveltos.io/v1beta1",
    kind: "ClusterProfile",
    metadata: { name, labels: { ...partOf } },
    spec: {
      clusterSelector: {
        matchLabels: selector,
        ...(skipsDownstream ? { matchExpressions: [{ key: clusterLabel, operator: "DoesNotExist" }] } : {}),
      },
      // The cluster itself gets the add-on regardless of its labels.
      clusterRefs: [{ ...managementReference }],
      syncMode: "Continuous",
      // A cluster that loses the label keeps the add-on, so that another delivery can take over.
      stopMatchingBehavior: "LeavePolicies",
      ...(dependsOn.length > 0 ? { dependsOn: [...dependsOn] } : {}),
      ...content,
    },
  };
}
