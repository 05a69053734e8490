/** Places the restores of data among the add-ons: after those that a restore needs, and before those that use the data. */

import type { AddonPlan } from "../../../addons/addon.ts";
import { inOrder } from "../../../addons/plan/order.ts";
import type { BackupItem } from "../operations/data/types.ts";

/** Capabilities of the operators that restore each kind. */
export const operatorCapabilities: Readonly<Record<"volume" | "database", string>> = {
  volume: "crd:volsync.backube",
  database: "crd:postgresql.cnpg.io",
};

/** The add-ons that install charts by themselves, which therefore wait for no restore. */
export const deliveryAddons: readonly string[] = ["argocd", "flux", "sveltos"];

export const pluginCapability = "crd:barmancloud.cnpg.io";

/** Returns the names of the add-ons that must be applied before an item is restored. */
export function neededFor(item: BackupItem, addons: readonly AddonPlan[]): string[] {
  if (item.kind === "secret") return [];
  const capabilities = [
    ...(item.kind === "openbao" ? [] : [operatorCapabilities[item.kind]]),
    ...(item.kind === "database" ? [pluginCapability] : []),
    "cni",
    "dns",
    "storage-class",
  ];
  return addons
    .filter((addon) => addon.provides.some((each) => capabilities.includes(each)) || canStore(addon, item, addons))
    .map(({ name }) => name);
}

/**
 * Returns whether a user's add-on has a storage class for a volume, which would otherwise get the default class. OpenBAO
 * does not wait for it, because a driver can get its credentials from there.
 */
function canStore({ name, provides }: AddonPlan, item: BackupItem, addons: readonly AddonPlan[]): boolean {
  if (item.kind !== "volume" || !provides.some((each) => /^(default-)?storage-class/.test(each))) return false;
  const before = withDependencies([name], addons);
  return !addons.some((addon) => before.has(addon.name) && uses(addon, item));
}

function uses({ name, namespace, objects }: AddonPlan, item: BackupItem): boolean {
  if (item.addon) return name === item.addon;
  return [namespace.name, ...objects.map(({ metadata }) => metadata.namespace)].includes(item.namespace);
}

/** Returns whether an add-on can create an item: one in its namespace, or one that applies whatever Git has. */
export function canBeCreatedBy(addons: readonly AddonPlan[], item: BackupItem): boolean {
  return addons.some((addon) => uses(addon, item) || deliveryAddons.includes(addon.name));
}

/** Returns the names of the add-ons that wait until an item is restored. The contents of charts are not known. */
export function waitingFor(item: BackupItem, addons: readonly AddonPlan[]): string[] {
  const needed = withDependencies(neededFor(item, addons), addons);
  return addons.filter((addon) => !needed.has(addon.name) && uses(addon, item)).map(({ name }) => name);
}

/** Returns add-ons with all those that they depend on. */
export function withDependencies(names: readonly string[], addons: readonly AddonPlan[]): Set<string> {
  const all = new Set(names);
  for (const name of all) for (const other of addons.find((addon) => addon.name === name)?.after ?? []) all.add(other);
  return all;
}

/** Returns the add-ons that can be applied while others wait. An add-on also needs the one that creates its namespace. */
export function independentOf(waiting: readonly string[], addons: readonly AddonPlan[]): string[] {
  const objectsOf = (addon: AddonPlan) => [...addon.objectsBefore, ...addon.objects];
  const blocked = new Set(addons.filter(({ name }) => waiting.includes(name)));
  for (const first of blocked) {
    const created = objectsOf(first).flatMap(({ kind, metadata }) => (kind === "Namespace" ? metadata.name : []));
    for (const addon of addons) {
      const places = [...addon.secrets, ...objectsOf(addon).map(({ metadata }) => metadata)];
      const used = [addon.namespace.name, ...places.map(({ namespace }) => namespace)];
      if (addon.after.includes(first.name) || created.some((name) => used.includes(name))) blocked.add(addon);
    }
  }
  return addons.filter((addon) => !blocked.has(addon)).map(({ name }) => name);
}

/**
 * Orders the add-ons with data after those that restore it. Otherwise, Argo CD could wait for a held add-on in one wave,
 * and never install VolSync in the next.
 */
export function withRestoreOrder(addons: AddonPlan[], items: readonly BackupItem[]): AddonPlan[] {
  if (items.length === 0) return addons;
  const changed = items.reduce((all, item) => {
    const waiting = waitingFor(item, all);
    return all.map((addon) => {
      if (!waiting.includes(addon.name)) return addon;
      const known = withDependencies(addon.after, all);
      return { ...addon, after: [...addon.after, ...neededFor(item, all).filter((name) => !known.has(name))].sort() };
    });
  }, addons);
  const order = inOrder(new Map(changed.map(({ name, after }) => [name, after])));
  if ("cycle" in order) throw new Error(`dependency cycle: ${order.cycle.join(" -> ")}`);
  const early = withDependencies(
    items.flatMap((item) => (item.addon ? [] : neededFor(item, changed))),
    changed,
  );
  return changed
    .map(
      (addon): AddonPlan =>
        addon.fromGit && addon.awaited && early.has(addon.name) ? { ...addon, beforeApplications: true } : addon,
    )
    .toSorted((a, b) => order.names.indexOf(a.name) - order.names.indexOf(b.name));
}
