/**
 * Builds the custom add-ons that a stack file defines with a chart or manifests, and adds its `after` and `manifests`
 * to the add-ons of the catalogue.
 */

import type { ClusterAddon } from "../../config/addons.ts";
import { type Problem, pathOf, problemIf, suggestion, unknownName } from "../../config/index.ts";
import { valueAt } from "../../config/schema-tree.ts";
import { groupOf } from "../../model/facts.ts";
import { type Addon, type KubernetesObject, type Need, noSettings } from "../addon.ts";
import { detailsOf, isChosen } from "./addon-selection.ts";
import { withoutLaterKinds } from "./own-addons.compat.ts";
import { earlyFields, networkAddonOf, type OwnConfig, withoutFlannel } from "./own-network.ts";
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

/**
 * Matches cluster-scoped kinds. Rare kinds such as `ServiceCIDR` are left out on purpose: the API server ignores the
 * namespace that they get, and listing them now would change deployed resources.
 */
export const clusterWideKinds =
  /^(APIService|CSIDriver|CustomResourceDefinition|FlowSchema|(Device|Ingress|Priority|Runtime|Storage|VolumeAttributes)Class|(Mutating|Validating)(AdmissionPolicy(Binding)?|WebhookConfiguration)|Namespace|PersistentVolume|PriorityLevelConfiguration|Cluster[A-Z]\w*)$/;

/** Returns the catalogue with the custom add-ons of a cluster, and their problems with paths below `orrery:cluster`. */
export function withOwnAddons(config: OwnConfig, catalogue: readonly Addon[]) {
  const configured = config.addons;
  const own = ownAddons(config, catalogue);
  const defining = withoutLaterKinds(config, catalogue);
  const names = [...catalogue, ...own].map(({ name }) => name);
  const awaited = names.flatMap((name) => dependenciesOf(name, config, defining));
  const extended = catalogue.map((addon) => withAdditions(addon, config, defining, names));
  const entries = [...extended, ...own].map((addon): Addon => {
    if (!awaited.includes(addon.name)) return addon;
    return { ...addon, provides: (...args) => [...(addon.provides?.(...args) ?? []), `add-on ${addon.name}`] };
  });
  const problems = Object.entries(configured).flatMap(([name, settings]) => {
    if (typeof settings !== "object") return [];
    const found = own.some((addon) => addon.name === name)
      ? definitionProblems(name, settings, catalogue, names)
      : additionProblems(name, settings, catalogue, names);
    const at = pathOf(["addons", name]);
    return found.map((problem) => ({ ...problem, path: problem.path ? `${at}.${problem.path}` : at }));
  });
  return { entries, problems };
}

/** Returns the entries for the add-ons that a stack file defines. */
function ownAddons(config: OwnConfig, known: readonly Addon[]): Addon[] {
  const catalogue = withoutLaterKinds(config, known);
  const definitions = Object.entries(config.addons).filter(
    (entry): entry is [string, ClusterAddon] =>
      typeof entry[1] === "object" &&
      (entry[1].chart ?? entry[1].manifests) !== undefined &&
      !catalogue.some(({ name }) => name === entry[0]),
  );
  const names = [...catalogue.map(({ name }) => name), ...definitions.map(([name]) => name)];
  const plugin = networkAddonOf(config, new Map(definitions));
  return definitions.map(([name, definition]): Addon => {
    const { namespace = name, provides = [] } = definition;
    const chart = chartOf(name, definition);
    const users = names.filter((other) => other === name || detailsOf(config, other).after?.includes(name));
    const needs = needsOf(name, config, catalogue, names);
    const early = earlyFields(name, plugin, config, catalogue);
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
      needs: () => [...(early.beforeNetwork ? [] : [{ capability: "cni" }]), ...needs],
      provides: () => [...new Set([...provides, ...(name === plugin ? ["cni"] : [])])],
      afterIfPossible: ["dns", "storage-class"],
      ...early,
      ...(provides.includes("cni") ? { machine: withoutFlannel } : {}),
      // The content of the chart is unknown. It is assumed to define all unknown kinds in the manifests of this add-on,
      // and of the add-ons that wait for it.
      definitions: definitionsOf(
        users.flatMap((user) => objectsOf(user, detailsOf(config, user))),
        catalogue,
      ),
    };
  });
}

/** Adds `after` and `manifests` of the stack file to an entry of the catalogue. @param names of all add-ons */
function withAdditions(addon: Addon, config: OwnConfig, catalogue: readonly Addon[], names: string[]): Addon {
  const [name, namespace] = [addon.name, addon.namespace.name];
  const definition = { ...detailsOf(config, name), namespace };
  if (!definition.after && !definition.manifests) return addon;
  const objects = objectsOf(name, definition).map((object) => inNamespace(object, namespace, catalogue));
  const hasClaims = objects.some(
    ({ kind, spec }) => kind === "PersistentVolumeClaim" || valueAt(spec, ["volumeClaimTemplates"]),
  );
  return {
    ...addon,
    objects: (...args) => [...(addon.objects?.(...args) ?? []), ...objects],
    secrets: (facts, settings) => [
      ...(addon.secrets?.(facts, settings) ?? []),
      ...(facts.clusterApi ? [] : ownSecrets(placedObjects(name, definition), namespace)),
    ],
    needs: (...args) => [...(addon.needs?.(...args) ?? []), ...needsOf(name, config, catalogue, names)],
    after: [...(addon.after ?? []), ...(hasClaims ? ["storage-class"] : [])],
    definitions: definitionsOf(objects, catalogue, addon.definitions),
  };
}

/** @param names of all add-ons; others are reported as unknown names */
function needsOf(name: string, config: OwnConfig, catalogue: readonly Addon[], names: string[]): Need[] {
  return dependenciesOf(name, config, catalogue)
    .filter((other) => names.includes(other))
    .map((other) => ({ capability: `add-on ${other}` }));
}

/** Returns the names of the add-ons in `after`, and of those that define the kinds of the manifests. */
function dependenciesOf(name: string, config: OwnConfig, catalogue: readonly Addon[]): string[] {
  const definition = detailsOf(config, name);
  const isOwn = !catalogue.some((addon) => addon.name === name);
  // Prefer an enabled add-on, because an add-on and its fork define the same kinds.
  const chosen = catalogue.filter((addon) => isChosen(addon, config));
  const definers = objectsOf(name, definition)
    .filter(({ apiVersion }) => !config.provided.includes(`crd:${groupOf(apiVersion)}`))
    .flatMap((object) => {
      const usual = definerOf(object, chosen) ?? definerOf(object, catalogue);
      // A custom add-on gets no automatic dependency for a kind that the catalogue does not define. The user orders it
      // with `after`.
      if (isOwn && (!usual || isChosen(usual, config))) return usual?.name ?? [];
      return ownDefinerOf(object, config) ?? usual?.name ?? [];
    });
  return [...new Set([...(definition.after ?? []), ...definers])];
}

/** Returns the name of the custom add-on whose `provides` has the API group of an object. */
export function ownDefinerOf({ apiVersion }: KubernetesObject, config: OwnConfig): string | undefined {
  const capability = `crd:${groupOf(apiVersion)}`;
  return Object.keys(config.addons).find((name) => detailsOf(config, name).provides?.includes(capability));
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

/**
 * Returns the namespace of a custom add-on. Built-in namespaces and those of catalogue add-ons keep their Pod Security
 * level.
 */
function namespaceOf(name: string, definition: ClusterAddon, catalogue: readonly Addon[]) {
  const usual = definition.provides?.includes("cni") ? "privileged" : "baseline";
  const podSecurity = definition.podSecurity ?? podSecurityInFiles(name, definition) ?? usual;
  return fixedNamespace(name, catalogue) ?? { name, podSecurity };
}

function fixedNamespace(name: string, catalogue: readonly Addon[]): Addon["namespace"] | undefined {
  if (builtInNamespaces.includes(name)) return { name };
  return catalogue.find(({ namespace }) => namespace.name === name && namespace.podSecurity)?.namespace;
}

/** Returns `known` with the kinds of these objects that neither Kubernetes nor the catalogue defines. */
function definitionsOf(
  objects: KubernetesObject[],
  catalogue: readonly Addon[],
  known: Addon["definitions"] = {},
): Addon["definitions"] {
  const definitions = { ...known };
  for (const object of objects) {
    if (builtInGroups.has(groupOf(object.apiVersion)) || definerOf(object, catalogue)) continue;
    const kinds = definitions[object.apiVersion];
    const scope = isClusterWide(object, catalogue) ? "clusterWide" : "namespaced";
    definitions[object.apiVersion] = { ...kinds, [scope]: [...(kinds?.[scope] ?? []), object.kind] };
  }
  return definitions;
}

function additionProblems(
  name: string,
  settings: ClusterAddon,
  catalogue: readonly Addon[],
  names: string[],
): Problem[] {
  const namespace = catalogue.find((addon) => addon.name === name)?.namespace.name;
  if (namespace === undefined) return [];
  const keys = ["podSecurity", "provides"] as const;
  const message = `is only for your own add-ons, and ${name} is in the catalogue`;
  const hint = `remove it, or move it to an add-on with another name, such as my-${name}`;
  const secret = placedObjects(name, settings).find(({ object }) => secretKeysOf(object).length > 0);
  return [
    ...keys.filter((key) => settings[key] !== undefined).map((path) => ({ path, message, hint })),
    ...(secret && settings.existingSecrets
      ? [{ path: secret.path, message: "is a Secret, which is not created with existingSecrets", hint }]
      : []),
    ...contentProblems(name, { ...settings, namespace }, names),
  ];
}

function definitionProblems(
  name: string,
  definition: ClusterAddon,
  catalogue: readonly Addon[],
  names: string[],
): Problem[] {
  const { chart, values, namespace = name, podSecurity } = definition;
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
    ...contentProblems(name, definition, names),
  ];
}

/** Returns the problems of `after` and `manifests`. */
function contentProblems(name: string, definition: ClusterAddon, names: string[]): Problem[] {
  const { after = [], namespace = name } = definition;
  const objects = placedObjects(name, definition);
  const places = objects.map(
    ({ object: { kind, metadata } }) => `${kind} ${metadata.namespace ?? namespace}/${metadata.name}`,
  );
  return [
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
