/** Selects from the preview of a stack what a reviewer must know. */

import { types } from "../../facts/resource-types.ts";
import { fullTypeOf, isPartOf, nameOf, resourceOf } from "../../facts/urn.ts";
import type { StackOutcome } from "../run/outcome.ts";
import { type Comparison, type StackView, type Versions, viewOf } from "./comparison.ts";
import { rebootsOf } from "./reboots.ts";

export interface StackReview {
  /** Reasons why the preview has failed, or why `up` will. */
  refusals: string[];
  versions: string[];
  newNodes: string[];
  /** Names of the nodes that reboot, once for each reboot. */
  reboots: string[];
  /** Effects on the nodes that stay, each with the nodes' names. */
  nodeChanges: string[];
  /** Nodes, volumes and clusters that are deleted. */
  deletions: string[];
  addons: string[];
  downstream: string[];
  warnings: string[];
}

const isDeletion = (warning: string) => /permanently deleted|will be deleted with/.test(warning);

export function reviewOf(outcome: StackOutcome): StackReview {
  const comparison = outcome.comparison ?? { before: viewOf({}), after: viewOf({}) };
  const { before, after } = comparison;
  const refusals = refusalsOf(outcome);
  // The remaining time would make each run's text different.
  const warnings = sorted(outcome.warnings.map((text) => text.replace(/; \d+ (minutes|hours) remaining/, ""))).filter(
    (text) => !refusals.some((refusal) => text.endsWith(refusal)),
  );
  const roles: Record<string, string> = { controlplane: "control plane" };
  const hasNewTalos = before.release?.talos !== after.release?.talos;
  const newClusters = after.downstream.clusters.filter((name) => !before.downstream.clusters.includes(name));
  return {
    refusals,
    versions: versionsOf(comparison),
    newNodes: missingIn(before.nodes, after.nodes).map(
      ({ name, role, host }) => `${name}: ${roles[role] ?? role} on ${host ?? "bare metal"}`,
    ),
    reboots: after.nodes.flatMap(({ name }) =>
      rebootsOf(name, outcome, hasNewTalos && before.nodes.some((node) => node.name === name)),
    ),
    nodeChanges: nodeChangesOf(outcome, after),
    deletions: [...deletedNodes(outcome, comparison), ...warnings.filter(isDeletion)],
    addons: addonsOf(outcome, comparison),
    downstream: newClusters.map((name) => `${name}: new`),
    warnings: warnings.filter((text) => !isDeletion(text)),
  };
}

function refusalsOf({ failure, refusals = [], changes, upgrade = "" }: StackOutcome): string[] {
  return sorted([
    ...(failure?.causes ?? []).map(({ resource, message }) => (resource ? `${resource}: ${message}` : message)),
    ...refusals,
    ...changes.flatMap(({ urn, effect }) =>
      effect?.includes("which `up` rejects") ? `${nameOf(urn)}: ${effect}` : [],
    ),
    ...[...upgrade.matchAll(/^ +Blocked by +(.*)$/gm)].map(([, reason]) => `the upgrade is blocked: ${reason}`),
  ]);
}

function versionsOf({ before, after }: Comparison): string[] {
  if (after.release) return versionChanges(before.release, after.release);
  return sorted(Object.keys({ ...before.releases, ...after.releases })).flatMap((name) => {
    const next = after.releases[name];
    const changes = next ? versionChanges(before.releases[name], next) : ["removed"];
    return changes.length > 0 ? `release ${name}: ${changes.join(", ")}` : [];
  });
}

function versionChanges(old: Versions | undefined, next: Versions): string[] {
  const parts = { talos: "Talos", kubernetes: "Kubernetes", cilium: "Cilium" };
  return (Object.entries(parts) as [keyof Versions, string][])
    .filter(([part]) => old?.[part] !== next[part])
    .map(([part, name]) => `${name} ${old?.[part] ? `${old[part]} -> ` : ""}${next[part]}`);
}

function nodeChangesOf({ changes }: StackOutcome, { nodes }: StackView): string[] {
  const byEffect = new Map<string, string[]>();
  for (const { name } of nodes) {
    const effects = changes.flatMap(({ urn, effect, values = [] }) =>
      nameOf(urn) === name && (effect || values.length > 0)
        ? [effect ?? "settings of the VM", ...values].join("\n")
        : [],
    );
    // The versions and the refusals have their own lists.
    for (const effect of sorted(effects).filter((text) => !/, after the upgrade$|`up` rejects/m.test(text))) {
      byEffect.set(effect, [...(byEffect.get(effect) ?? []), name]);
    }
  }
  return [...byEffect].map(
    ([effect, names]) => `${names.length === nodes.length ? "all nodes" : names.join(", ")}: ${effect}`,
  );
}

function deletedNodes({ changes }: StackOutcome, { before, after }: Comparison): string[] {
  const vms = changes.filter(({ urn, operation }) => fullTypeOf(urn) === types.vm && /delete|replace/.test(operation));
  const metal = missingIn(after.nodes, before.nodes).filter(({ host }) => host === undefined);
  return sorted([
    ...vms.map(
      ({ urn, operation }) =>
        `${nameOf(urn)}: its VM and all its disks${operation === "replace" ? ", which are created again" : ""}`,
    ),
    ...metal.map(({ name }) => `${name}: leaves the cluster; the machine is kept`),
    ...changes.flatMap(({ urn, operation }) =>
      operation === "delete" && fullTypeOf(urn) === types.volumeClaim ? resourceOf(urn) : [],
    ),
  ]);
}

function addonsOf({ changes, moves }: StackOutcome, { cluster, before, after }: Comparison): string[] {
  const names = sorted([...before.addons, ...after.addons].map(({ name }) => name));
  // `rook-ceph-cluster` begins with `rook-ceph`, and is sorted after it.
  const changed = changes
    .filter(({ urn }) => isPartOf(urn, types.platformAddons))
    .map(({ urn }) => names.findLast((name) => `${nameOf(urn)}-`.startsWith(`${cluster}-${name}-`)));
  return names.flatMap((name) => {
    const [old, next] = [before, after].map(({ addons }) => addons.find((addon) => addon.name === name));
    if (!next) return `${name}: removed`;
    if (!old) return `${name}: new${next.version && `, ${next.version}`}`;
    const move = moves.find(({ addon }) => addon === name);
    if (move) return `${name}: moves from ${move.from} to ${move.to}, and keeps running`;
    if (old.version !== next.version) return `${name}: ${old.version} -> ${next.version}`;
    return changed.includes(name) ? `${name}: other values or objects` : [];
  });
}

function missingIn<T extends { name: string }>(list: readonly T[], candidates: readonly T[]): T[] {
  return candidates.filter(({ name }) => !list.some((each) => each.name === name));
}

/** The order of the engine's events varies. */
export function sorted(texts: readonly string[]): string[] {
  return [...new Set(texts)].sort((a, b) => a.localeCompare(b, "en", { numeric: true }));
}
