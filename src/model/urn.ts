/** Reads and builds URNs: `urn:pulumi:<stack>::<project>::<type of the parent>$<type>::<name>`. */
import { isOfFamily, types } from "./resource-types.ts";

export interface StackName {
  project: string;
  stack: string;
}

/** @param chain types of the parents without the stack, and then that of the resource */
export function urnOf({ project, stack }: StackName, chain: readonly string[], name: string): string {
  return `urn:pulumi:${stack}::${project}::${chain.join("$")}::${name}`;
}

export function stackOf(urn: string): StackName {
  const [start = "", project = ""] = urn.split("::");
  return { project, stack: start.slice("urn:pulumi:".length) };
}

/** Returns the types of the parents without the stack, and then that of the resource. */
export function chainOf(urn: string): string[] {
  return urn.split("::")[2]?.split("$") ?? [];
}

export function fullTypeOf(urn: string): string {
  return chainOf(urn).at(-1) ?? "";
}

/** Returns the short name of a resource's type: `VmLegacy` for `proxmoxve:index/vmLegacy:VmLegacy`. */
export function typeOf(urn: string): string {
  const type = fullTypeOf(urn);
  return isOfFamily(type, "provider") ? "Provider" : (type.split(":").at(-1) ?? type);
}

export function nameOf(urn: string): string {
  return urn.split("::").slice(3).join("::");
}

/** Returns type and name: `VmLegacy lunacp01`. */
export function resourceOf(urn: string): string {
  return `${typeOf(urn)} ${nameOf(urn)}`;
}

/**
 * Returns the URN that a part of a `Cluster` has without this component and its parents. Compare these, because a run
 * can move the parts: the state then has their old URNs, and hooks get the new ones.
 */
export function withoutCluster(urn: string): string {
  const chain = chainOf(urn);
  const index = chain.slice(0, -1).indexOf(types.cluster);
  return index < 0 ? urn : urnOf(stackOf(urn), chain.slice(index + 1), nameOf(urn));
}

/**
 * Returns whether a resource is inside a component that has no parent other than `Cluster`.
 * @param type of the resource. @default any
 */
export function isPartOf(urn: string, component: string, type?: string): boolean {
  const [first, ...rest] = chainOf(withoutCluster(urn));
  return first === component && rest.length > 0 && (type === undefined || rest.at(-1) === type);
}

/** Returns whether a resource is a `TalosCluster` or belongs to one. Other components also have VMs and secrets. */
export function isOfCluster({ urn }: { urn: string }): boolean {
  return chainOf(urn).includes(types.talosCluster);
}

/** Returns how a resource refers to its provider. */
export function providerReference({ urn, id = "" }: { urn: string; id?: string }): string {
  return `${urn}::${id}`;
}

/** Returns the name of the provider in a {@link providerReference}. */
export function providerNameOf(reference: string): string | undefined {
  return reference.split("::").at(-2);
}

/** Returns whether a resource is the command `<cluster>-repairs`, which only changes when `up` repairs nodes. */
export function isRepairStep(urn: string): boolean {
  return fullTypeOf(urn) === types.localCommand && nameOf(urn).endsWith("-repairs");
}

/** Returns whether a resource is the command `<cluster>-upgrade`, whose hook upgrades the cluster. */
export function isUpgradeStep(urn: string): boolean {
  return isPartOf(urn, types.talosCluster, types.localCommand) && nameOf(urn).endsWith("-upgrade");
}
