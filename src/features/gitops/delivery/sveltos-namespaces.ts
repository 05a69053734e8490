/**
 * One profile for each namespace. Sveltos allows one owner per object: a second profile fails with a conflict, and its
 * dependents wait indefinitely. Sveltos also deploys a profile to every cluster that has one of its dependents, so the
 * owner needs no selector for the other add-ons.
 * Source: github.com/projectsveltos/libsveltos, v1.13.0: lib/deployer/utils.go (`ValidateObjectForUpdate`), clean.go;
 * github.com/projectsveltos/addon-controller, v1.13.0: controllers/dependencymanager/.
 */

import type { KubernetesObject } from "../../../addons/addon.ts";
import { catalogue } from "../../../catalogue/index.ts";
import { sha256 } from "../../../util/checksums.ts";
import type { DeliveredAddon } from "./delivered.ts";

/**
 * Returns the name of the profile and the ConfigMap for the namespace of an add-on. Another namespace has another name,
 * because Sveltos deletes an object that is removed from a profile, and keeps the objects of a deleted profile.
 */
export function namespaceProfile({ name, namespace }: Pick<DeliveredAddon, "name" | "namespace">): string {
  const usual = catalogue().find((entry) => entry.name === name)?.namespace.name ?? namespace;
  return namespace === usual ? `${name}-namespace` : `${name}-in-${sha256(namespace).slice(0, 6)}`;
}

/** A profile for the namespace of an add-on. */
export interface NamespaceProfile {
  name: string;
  addon: string;
}

/**
 * Returns the profile that replaces each other profile of a namespace that several add-ons share.
 * @param candidates the first one for a namespace is its owner; those that are not among the objects are ignored
 */
export function namespaceOwners(
  objects: readonly KubernetesObject[],
  candidates: readonly NamespaceProfile[],
): Map<string, string> {
  const texts = new Map(objects.flatMap(({ metadata, data }) => (data ? [[metadata.name, JSON.stringify(data)]] : [])));
  const existing = candidates.filter(({ name }) => texts.has(name));
  const owners = new Map<string, string>();
  for (const [owner, ...others] of Map.groupBy(existing, ({ name }) => texts.get(name)).values()) {
    // No cluster has two profiles of the same add-on.
    if (!owner || others.every(({ addon }) => addon === owner.addon)) continue;
    for (const { name } of others) if (name !== owner.name) owners.set(name, owner.name);
  }
  return owners;
}

/** Removes the replaced profiles with their ConfigMaps, and makes their dependents depend on the owners. */
export function withOwners(
  objects: readonly KubernetesObject[],
  owners: ReadonlyMap<string, string>,
): KubernetesObject[] {
  return objects
    .filter(({ metadata }) => !owners.has(metadata.name))
    .map((object) => {
      const spec = object.spec as { dependsOn?: string[] } | undefined;
      if (!spec?.dependsOn) return object;
      return { ...object, spec: { ...spec, dependsOn: spec.dependsOn.map((name) => owners.get(name) ?? name) } };
    });
}
