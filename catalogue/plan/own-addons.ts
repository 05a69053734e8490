/** Add-ons that a stack file defines with a chart or manifests. */

import type { ClusterAddon } from "../../config/addons.ts";
import { type Problem, pathOf, problemIf, suggestion, unknownName } from "../../config/index.ts";
import { groupOf } from "../../facts/facts.ts";
import { type Addon, type KubernetesObject, noSettings } from "../addon.ts";
import { withoutLaterKinds } from "./own-addons.compat.ts";
import { beforeNetwork, earlyAddon, networkAddonOf, type OwnConfig, withoutFlannel } from "./own-network.ts";
import { ownSecretProblems, ownSecrets, secretKeysOf } from "./own-secrets.ts";
import { chartOf, chartProblems, placedObjects, podSecurityInFiles } from "./own-sources.ts";

/** Namespaces that Kubernetes creates. */
export const builtInNamespaces: readonly string[] = ["default", "kube-node-lease", "kube-public", "kube-system"];

/** API groups of Kubernetes itself; the core group has no name. */
export const builtInGroups = new Set([
  "",
  ...`admissionregistration.k8s.io apiextensions.k8s.io apiregistration.k8s.io apps autoscaling batch certificates.k8s.io
  coordination.k8s.io discovery.k8s.io flowcontrol.apiserver.k8s.io networking.k8s.io node.k8s.io policy
  rbac.authorization.k8s.io scheduling.k8s.io storage.k8s.io`.split(/\s+/),
]);

/** Kinds of Kubernetes without a namespace, other than those whose name begins with `Cluster`. */
const clusterWideKinds =
  /^(APIService|CSIDriver|CustomResourceDefinition|FlowSchema|(Device|Ingress|Priority|Runtime|Storage|VolumeAttributes)Class|(Mutating|Validating)(AdmissionPolicy(Binding)?|WebhookConfiguration)|Namespace|PersistentVolume|PriorityLevelConfiguration|Cluster[A-Z]\w*)$/;

/** Returns the catalogue with the own add-ons of a cluster, and their problems with paths below `orrery:cluster`. */
export function withOwnAddons(config: OwnConfig, catalogue: readonly Addon[]) {
  const configured = config.addons;
  const own = ownAddons(config, catalogue);
  const awaited = own.flatMap(({ name }) => dependenciesOf(name, config, withoutLaterKinds(config, catalogue)));
  const entries = [...catalogue, ...own].map((addon): Addon => {
    if (!awaited.includes(addon.name)) return addon;
    return { ...addon, provides: (...args) => [...(addon.provides?.(...args) ?? []), `add-on ${addon.name}`] };
  });
  const names = entries.map(({ name }) => name);
  const problems = Object.entries(configured).flatMap(([name, settings]) => {
    if (typeof settings !== "object") return [];
    const found = own.some((addon) => addon.name === name)
      ? definitionProblems(name, settings, catalogue, names)
      : unusedKeys(name, settings, catalogue);
    const at = pathOf(["addons", name]);
    return found.map((problem) => ({ ...problem, path: problem.path ? `${at}.${problem.path}` : at }));
  });
  return { entries, problems };
}

/** Returns the entries for the add-ons that a stack file defines. */
export function ownAddons(config: OwnConfig, known: readonly Addon[]): Addon[] {
  const catalogue = withoutLaterKinds(config, known);
  const definitions = Object.entries(config.addons).filter(
    (entry): entry is [string, ClusterAddon] =>
      typeof entry[1] === "object" &&
      (entry[1].chart ?? entry[1].manifests) !== undefined &&
      !catalogue.some(({ name }) => name === entry[0]),
  );
  const names = [...catalogue.map(({ name }) => name), ...definitions.map(([name]) => name)];
  const plugin = networkAddonOf(config, new Map(definitions));
  const early = beforeNetwork(plugin, new Map(definitions));
  return definitions.map(([name, definition]): Addon => {
    const { namespace = name, provides = [] } = definition;
    const chart = chartOf(name, definition);
    const users = definitions.filter(([other, { after = [] }]) => other === name || after.includes(name));
    const needs = dependenciesOf(name, config, catalogue).filter((other) => names.includes(other));
    return {
      name,
      description: "is defined in the stack file",
      sources: [],
      ...(chart ? { chart } : {}),
      ...(chart?.local ? { directOnly: "delivery engines cannot read a chart from the site's folder" } : {}),
      namespace: namespaceOf(namespace, definition, catalogue),
      settings: noSettings,
      objects: () => objectsOf(name, definition).map((object) => inNamespace(object, namespace, catalogue)),
      // Downstream clusters do not support these Secrets; downstream-keys.ts reports them as an error.
      secrets: ({ clusterApi }) => (clusterApi ? [] : ownSecrets(placedObjects(name, definition), namespace)),
      needs: () =>
        [...(early.has(name) ? [] : ["cni"]), ...needs.map((other) => `add-on ${other}`)].map((capability) => ({
          capability,
        })),
      provides: () => [...new Set([...provides, ...(name === plugin ? ["cni"] : [])])],
      after: ["dns", "storage-class"],
      ...(early.has(name) ? earlyAddon : {}),
      ...(provides.includes("cni") ? { machine: withoutFlannel } : {}),
      // The content of the chart is unknown, so it is taken to define the kinds that the catalogue does not.
      definitions: definitionsOf(
        users.flatMap((user) => objectsOf(...user)),
        catalogue,
      ),
    };
  });
}

/** Returns the names of the add-ons in `after`, and of those that define the kinds of the manifests. */
function dependenciesOf(name: string, { addons, provided }: OwnConfig, catalogue: readonly Addon[]): string[] {
  const definition = addons[name] as ClusterAddon;
  const definers = objectsOf(name, definition)
    .filter(({ apiVersion }) => !provided.includes(`crd:${groupOf(apiVersion)}`))
    .flatMap((object) => definerOf(object, catalogue)?.name ?? []);
  return [...new Set([...(definition.after ?? []), ...definers])];
}

/** Returns an add-on's objects without the Secrets that refer to secret keys. Only Pulumi may create those. */
function objectsOf(name: string, definition: ClusterAddon): KubernetesObject[] {
  return placedObjects(name, definition).flatMap(({ object }) => (secretKeysOf(object).length > 0 ? [] : object));
}

function definerOf({ apiVersion, kind }: KubernetesObject, catalogue: readonly Addon[]): Addon | undefined {
  return catalogue.find(({ definitions }) =>
    Object.values(definitions?.[apiVersion] ?? {})
      .flat()
      .includes(kind),
  );
}

function isClusterWide(object: KubernetesObject, catalogue: readonly Addon[]): boolean {
  const kinds = definerOf(object, catalogue)?.definitions?.[object.apiVersion];
  return kinds ? kinds.clusterWide?.includes(object.kind) === true : clusterWideKinds.test(object.kind);
}

function inNamespace(object: KubernetesObject, namespace: string, catalogue: readonly Addon[]): KubernetesObject {
  return isClusterWide(object, catalogue) ? object : { ...object, metadata: { namespace, ...object.metadata } };
}

/** A namespace of Kubernetes or of the catalogue keeps its level. */
function namespaceOf(name: string, definition: ClusterAddon, catalogue: readonly Addon[]) {
  const usual = definition.provides?.includes("cni") ? "privileged" : "baseline";
  const podSecurity = definition.podSecurity ?? podSecurityInFiles(name, definition) ?? usual;
  return fixedNamespace(name, catalogue) ?? { name, podSecurity };
}

function fixedNamespace(name: string, catalogue: readonly Addon[]): Addon["namespace"] | undefined {
  if (builtInNamespaces.includes(name)) return { name };
  return catalogue.find(({ namespace }) => namespace.name === name && namespace.podSecurity)?.namespace;
}

function definitionsOf(objects: KubernetesObject[], catalogue: readonly Addon[]): Addon["definitions"] {
  const definitions: Record<string, { namespaced: string[]; clusterWide: string[] }> = {};
  for (const object of objects) {
    if (builtInGroups.has(groupOf(object.apiVersion)) || definerOf(object, catalogue)) continue;
    definitions[object.apiVersion] ??= { namespaced: [], clusterWide: [] };
    definitions[object.apiVersion]?.[isClusterWide(object, catalogue) ? "clusterWide" : "namespaced"].push(object.kind);
  }
  return definitions;
}

function unusedKeys(name: string, settings: ClusterAddon, catalogue: readonly Addon[]): Problem[] {
  if (!catalogue.some((addon) => addon.name === name)) return [];
  const keys = ["manifests", "podSecurity", "after", "provides"] as const;
  const message = `is only for your own add-ons, and ${name} is in the catalogue`;
  const hint = `remove it, or move it to an add-on with another name, such as my-${name}`;
  return keys.filter((key) => settings[key] !== undefined).map((path) => ({ path, message, hint }));
}

function definitionProblems(
  name: string,
  definition: ClusterAddon,
  catalogue: readonly Addon[],
  names: string[],
): Problem[] {
  const { chart, values, after = [], namespace = name, podSecurity } = definition;
  const objects = placedObjects(name, definition);
  const places = objects.map(
    ({ object: { kind, metadata } }) => `${kind} ${metadata.namespace ?? namespace}/${metadata.name}`,
  );
  return [
    ...problemIf(!/^[a-z]([a-z0-9-]{0,51}[a-z0-9])?$/.test(name), {
      path: "",
      message: "is not a valid name",
      keyFault: "invalid",
      allowed: "up to 53 lower-case letters, digits and dashes",
    }),
    ...chartProblems(
      definition,
      suggestion(
        name,
        catalogue.map((addon) => addon.name),
      ),
    ),
    ...problemIf(values && !chart, { path: "values", message: "has no effect without chart" }),
    ...problemIf(podSecurity && fixedNamespace(namespace, catalogue), {
      path: "podSecurity",
      message: `has no effect, because Orrery or Kubernetes manages the namespace ${namespace}`,
    }),
    ...after.flatMap((other, index) => unknownName(`after[${index}]`, other, "add-on", names)),
    ...objects.flatMap(ownSecretProblems),
    ...objects.flatMap(({ path, subject, object: { kind, metadata } }, index) => {
      return [
        ...problemIf(places.indexOf(places[index] ?? "") < index, {
          path,
          message: `${subject}repeats ${places[index]}`,
        }),
        ...problemIf(kind === "Namespace" && metadata.name === namespace, {
          path,
          message: "is the add-on's namespace, which Orrery creates",
          hint: "remove it",
        }),
      ];
    }),
  ];
}
