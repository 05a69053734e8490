/**
 * VM IDs and MAC addresses of nodes: derived from the cluster ID and the node's number (its suffix), or set in the
 * stack file.
 */
import type { ClusterConfig, NodeOverride } from "../../config/index.ts";
import type { Problem } from "../../config/problems.ts";
import { macAddress, vmId } from "../../model/addressing.ts";
import type { Member } from "./node-members.ts";
import { overrideKey } from "./node-settings.ts";

/** A value that only one machine can have. */
export interface Identifier {
  kind: "VM ID" | "MAC address";
  value: string | number;
  node: string;
  /** Setting that determines it. */
  path: string;
  /** Whether the stack file sets the value itself. */
  isOwn: boolean;
}

const keys = { "VM ID": "vmId", "MAC address": "macAddress" } as const;

export function vmIdOf(config: ClusterConfig, member: Member): number {
  return overrideOf(config, member).vmId ?? vmId(config.id, member.suffix);
}

export function macAddressOf(config: ClusterConfig, member: Member): string {
  return overrideOf(config, member).macAddress ?? macAddress(config.id, member.suffix);
}

export function overrideOf({ overrides }: ClusterConfig, member: Parameters<typeof overrideKey>[0]): NodeOverride {
  return overrides[overrideKey(member)] ?? {};
}

/** Returns the identifiers of a node in the data center. */
export function identifiersOf(config: ClusterConfig, member: Member): Identifier[] {
  const { name: node, metal, path } = member;
  if (metal) {
    const own = { node, isOwn: true, path: path.replace(/suffix$/, "macAddress") };
    return metal.macAddress ? [{ kind: "MAC address", value: metal.macAddress, ...own }] : [];
  }
  const values = { "VM ID": vmIdOf(config, member), "MAC address": macAddressOf(config, member) };
  return (Object.keys(keys) as Identifier["kind"][]).map((kind) => {
    const isOwn = overrideOf(config, member)[keys[kind]] !== undefined;
    return {
      kind,
      value: values[kind],
      node,
      isOwn,
      path: isOwn ? `overrides.${overrideKey(member)}.${keys[kind]}` : path,
    };
  });
}

/** Reports VM IDs and MAC addresses of VMs that another node of the cluster has, at the setting that causes it. */
export function identifierProblems(config: ClusterConfig, members: readonly Member[]): Problem[] {
  const all = members.flatMap((member) => identifiersOf(config, member));
  const isOfMetal = ({ path }: Identifier) => path.startsWith("metal[");
  return [...Map.groupBy(all, ({ value }) => value).values()].flatMap((group) => {
    const [first, ...others] = group.toSorted((a, b) => Number(a.isOwn) - Number(b.isOwn));
    // Suffixes that are used twice, and machines that are listed twice, have their own messages.
    return others.flatMap((other): Problem | [] => {
      if (!first || !other.isOwn || (isOfMetal(first) && isOfMetal(other))) return [];
      const { kind, path, value } = other;
      return { path, value, message: `is also the ${kind} of ${first.node}`, allowed: `each ${kind} once` };
    });
  });
}
