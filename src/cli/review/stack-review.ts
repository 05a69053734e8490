/** Selects from the preview of a stack what a reviewer must know. */

import { splitResourceName } from "../../addons/delivery/object-names.ts";
import { describeOverrides } from "../../config/overrides.ts";
import { describeChange, type EffectKind, type PlannedChange } from "../../model/effects.ts";
import { types } from "../../model/resource-types.ts";
import { fullTypeOf, isPartOf, nameOf, typeOf } from "../../model/urn.ts";
import {
  type Comparison,
  changedReleases,
  newChartVersions,
  type StackView,
  viewOf,
} from "../../program/summary/comparison.ts";
import { labeled } from "../../program/summary/labels.ts";
import { versionChanges } from "../../program/summary/version-changes.ts";
import { reported, type StackOutcome } from "../summary/outcome.ts";

export interface StackReview {
  /** Reasons why the preview has failed, or why `up` will. */
  refusals: string[];
  /** What the guards could not check, except reboots and allowed deletions. */
  unchecked: string[];
  fixes: string[];
  versions: string[];
  newNodes: string[];
  /** Names of the nodes that reboot, once for each reboot. */
  reboots: string[];
  /** Names of the nodes for which the preview cannot tell whether they reboot. */
  unknown: string[];
  /** Names of the machines of downstream clusters that are replaced. */
  replaced: string[];
  /** Effects on the nodes that stay, each with the nodes' names. */
  nodeChanges: string[];
  /** Nodes, devices, volumes and clusters that are deleted. */
  deletions: string[];
  addons: string[];
  downstream: string[];
  overrides: string[];
  warnings: string[];
}

export function reviewOf(outcome: StackOutcome): StackReview {
  const comparison = outcome.comparison ?? { before: viewOf({}), after: viewOf({}) };
  const { before, after } = comparison;
  const effectsOf = (wanted: EffectKind) => (outcome.effects ?? []).filter(({ kind }) => kind === wanted);
  const textsOf = (kind: EffectKind) => effectsOf(kind).map(({ text }) => text);
  const nodesOf = (kind: EffectKind) => effectsOf(kind).flatMap(({ node = [] }) => node);
  const causes = (outcome.failure?.causes ?? []).map(({ urn, message }) => labeled(urn, message));
  const roles: Record<string, string> = { controlplane: "control plane" };
  const newClusters = after.downstream.clusters.filter((name) => !before.downstream.clusters.includes(name));
  return {
    refusals: sorted([...causes, ...textsOf("refusal")]),
    unchecked: (outcome.verdicts ?? []).flatMap((verdict) =>
      verdict.kind === "unknown" && !verdict.losesData && outcome.warnings.includes(verdict.text) ? verdict.text : [],
    ),
    fixes: outcome.fixes ?? [],
    versions: versionsOf(comparison),
    newNodes: missingIn(before.nodes, after.nodes).map(
      ({ name, role, host }) => `${name}: ${roles[role] ?? role} on ${host ?? "bare metal"}`,
    ),
    reboots: after.nodes.flatMap(({ name }) => nodesOf("reboot").filter((node) => node === name)),
    unknown: sorted(nodesOf("unknown")),
    replaced: sorted(nodesOf("new-machine")),
    nodeChanges: nodeChangesOf(outcome, after),
    deletions: sorted([
      ...leavingMetal(comparison, nodesOf("wipe")),
      ...textsOf("data-loss"),
      ...textsOf("device-loss"),
    ]),
    addons: [
      ...addonsOf(outcome, comparison),
      ...newChartVersions(comparison).flatMap(({ key, text }) => (key.includes("/") ? text : [])),
    ],
    downstream: [...newClusters.map((name) => `${name}: new`), ...sorted(textsOf("new-machine"))],
    overrides: describeOverrides(outcome.overrides),
    warnings: warningsOf(outcome),
  };
}

/** Omits the warnings that have their own lists. */
function warningsOf(outcome: StackOutcome): string[] {
  const texts = outcome.warnings.flatMap((text) => {
    const { effects = [], stableText = text, verdict } = outcome[reported]?.warnings.get(text) ?? {};
    return verdict?.kind === "unknown" ||
      effects.includes("refusal") ||
      effects.includes("new-machine") ||
      effects.includes("data-loss") ||
      effects.includes("device-loss")
      ? []
      : stableText;
  });
  return sorted(texts);
}

function versionsOf(comparison: Comparison): string[] {
  const { before, after } = comparison;
  return after.release
    ? versionChanges(before.release, after.release)
    : changedReleases(comparison).map(({ text }) => text);
}

function nodeChangesOf(outcome: StackOutcome, { nodes }: StackView): string[] {
  const byEffect = new Map<string, string[]>();
  for (const { name } of nodes) {
    const effects = outcome.changes
      .filter(({ urn }) => nameOf(urn) === name)
      .flatMap(({ urn, values }) => changeText(outcome[reported]?.changes.get(urn), values) ?? []);
    for (const effect of sorted(effects)) {
      byEffect.set(effect, [...(byEffect.get(effect) ?? []), name]);
    }
  }
  return [...byEffect].map(
    ([effect, names]) => `${names.length === nodes.length ? "all nodes" : names.join(", ")}: ${effect}`,
  );
}

/** The versions and the refusals have their own lists. */
function changeText(change: PlannedChange | undefined, values: string[] = []): string | undefined {
  if (!change) return values.length > 0 ? ["settings of the VM", ...values].join("\n") : undefined;
  const { impact, patched } = change;
  if (patched?.what) return [describeChange({ ...change, what: patched.what }), ...patched.values].join("\n");
  return impact === "refusal" || impact === "after-upgrade"
    ? undefined
    : [describeChange(change), ...values].join("\n");
}

/** A machine is only kept if it becomes another node. */
function leavingMetal({ before, after }: Comparison, wiped: string[]): string[] {
  const kept = missingIn(after.nodes, before.nodes).filter(({ name, host }) => !host && !wiped.includes(name));
  return [
    ...wiped.map((name) => `${name}: leaves the cluster and is wiped; only Talos and its user volumes stay`),
    ...kept.map(({ name }) => `${name}: leaves the cluster; the machine is kept`),
  ];
}

function addonsOf({ changes, moves }: StackOutcome, { cluster, before, after }: Comparison): string[] {
  const names = sorted([...before.addons, ...after.addons].map(({ name }) => name));
  const changed = changes
    .filter(({ urn }) => isPartOf(urn, types.platformAddons))
    .map(({ urn }) => {
      const kind = fullTypeOf(urn) === types.helmRelease ? undefined : typeOf(urn);
      return splitResourceName(cluster ?? "", nameOf(urn), kind).findLast(({ addon }) => names.includes(addon))?.addon;
    });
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

/** Sorts texts and removes duplicates, because the order of the engine's events varies. */
export function sorted(texts: readonly string[]): string[] {
  return [...new Set(texts)].sort((a, b) => a.localeCompare(b, "en", { numeric: true }));
}
