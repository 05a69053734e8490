import { deliveries } from "../../addons/delivery/delivery.ts";
import { nameOf, resourceOf, typeOf } from "../../model/urn.ts";
import type { Change, Move } from "./plan.ts";

/**
 * Returns the add-ons that another tool (Pulumi, Argo CD, Flux or Sveltos) takes over. Otherwise, the deletion of the
 * old resource would look like the removal of the add-on.
 */
export function movesOf(
  stack: string,
  changes: readonly Change[],
  addons: readonly { name: string; delivery: string }[],
): Move[] {
  const deleted = changes.filter(({ operation }) => operation === "delete").map(({ urn }) => resourceOf(urn));
  return addons.flatMap(({ name, delivery }) => {
    const old = deliveries().find(({ chartKind: kind }) =>
      deleted.includes(kind ? `${kind} ${stack}-${name}-${kind.toLowerCase()}` : `Release ${stack}-${name}`),
    );
    return !old || old.name === delivery ? [] : [{ addon: name, from: old.name, to: delivery }];
  });
}

/** Resources of downstream clusters that show how they are created. */
const kinds: Record<string, string> = {
  ClusterProfile: "sveltos",
  ApplicationSet: "argocd",
  Cluster: "cluster-api",
  TenantCluster: "tenant-cluster",
};

/**
 * Returns the downstream clusters that switch between `Cluster` and `TenantCluster`, and a switch of their add-ons
 * between Sveltos and Argo CD. In both cases, resources of one kind are deleted while those of the other are created.
 */
export function downstreamMovesOf(stack: string, changes: readonly Change[]): Move[] {
  const changedBy = (operation: Change["operation"]) =>
    changes.flatMap(({ urn, operation: done }) => {
      const type = typeOf(urn);
      const kind = kinds[type];
      const prefix = `${stack}-${type.toLowerCase()}-`;
      if (!kind || done !== operation || !nameOf(urn).startsWith(prefix)) return [];
      return [{ name: nameOf(urn).slice(prefix.length), kind, cluster: type.endsWith("Cluster") }];
    });
  const created = changedBy("create");
  const moves = changedBy("delete").flatMap(({ name, kind, cluster }): Move[] => {
    const to = created.find((other) => other.name === name && other.cluster === cluster && other.kind !== kind)?.kind;
    if (to === undefined) return [];
    return [{ ...(cluster ? { cluster: name } : { platform: "downstream" }), from: kind, to }];
  });
  return [...new Map(moves.map((move) => [JSON.stringify(move), move])).values()];
}

export function renderMoves(moves: readonly Move[], future: boolean): string[] {
  const lines = new Map<string, string[]>();
  for (const { addon, cluster, from, to } of moves) {
    const name = addon ?? (cluster === undefined ? "the platform of downstream clusters" : `cluster ${cluster}`);
    const kind = `from ${from} to ${to}`;
    lines.set(kind, [...(lines.get(kind) ?? []), name].sort());
  }
  return [...lines].map(([kind, names]) => {
    const verb = names.length > 1 ? (future ? "move" : "moved") : future ? "moves" : "moved";
    return `  ${names.join(", ")} ${verb} ${kind}: running workloads ${future ? "are" : "were"} kept`;
  });
}
