import type { StackOutcome } from "../../../src/cli/summary/outcome.ts";
import type { WorldState } from "../../../src/lab/world/state.ts";
import type { EffectKind } from "../../../src/model/effects.ts";
import { stopsRun } from "../../../src/model/verdict.ts";
import { boundClaims } from "./invariants.ts";

/** @param isComplete whether `up` has succeeded, so that it must also have done all that was announced */
export function previewErrors(
  preview: StackOutcome,
  before: WorldState,
  after: WorldState,
  isComplete = true,
): string[] {
  if (preview.failure) {
    return isComplete ? [`up succeeds, but its preview fails: ${preview.failure.causes[0]?.message}`] : [];
  }
  const records = after.records.slice(before.records.length);
  const count = (kind: string, node: string) =>
    records.filter((each) => each.kind === kind && each.subject === node).length;
  const announced = (kind: EffectKind, node: string | undefined) =>
    (preview.effects ?? []).filter((each) => each.kind === kind && each.node === node).length;
  // After a kill, `orrery up` refreshes such a VM, and `pulumi up` restarts it again. A preview must name the worse case.
  const mayBeDone = (node: string) =>
    preview.warnings.some((text) => text.startsWith(`an update of VM ${node} has not finished`));
  const compare = (kind: EffectKind, node: string, done: number, unknown = 0) => {
    const named = announced(kind, node);
    const isWrong = done > named + unknown || (isComplete && done < named && !(kind === "reboot" && mayBeDone(node)));
    return isWrong && `${node}: the preview names ${named} of ${kind}, but up made ${done}`;
  };
  const ofNodes = Object.entries(before.parts.talos?.machines ?? {}).flatMap(([key, { active, phase }]) => {
    if (!active || phase !== "running") return [];
    const old = active.nodeName;
    const name = after.parts.talos?.machines[key]?.active?.nodeName ?? old;
    const isDrained = count("node.drain", old) > 0;
    const unknown = announced("unknown", name);
    const mayDrain = announced("drain", old) + announced("drain", name) + unknown > 0;
    return [
      compare("reboot", name, count("node.running", name), unknown),
      isDrained && !mayDrain && `${old} was drained, which the preview does not name`,
      compare("wipe", old, count("node.reset", old)),
      compare("data-loss", old, count("vm.delete", key)),
      name !== old && !isDrained && `${old} became ${name} without a drain`,
    ];
  });
  const kept = boundClaims(after);
  const lost =
    announced("data-loss", undefined) > 0 ? [] : boundClaims(before).filter((claim) => !kept.includes(claim));
  const ofClaims = lost.map((claim) => `the claim ${claim} was deleted, but the preview names no loss of data`);
  return [...ofNodes.filter((error) => error !== false), ...ofClaims];
}

/** Errors of the guards whose answers only depend on the edit and on the data. */
const knowable = /has the only copy of|would lose (its|their) volumes?|the provider would|Talos encrypts only/;

/** Compares the verdicts of a preview with an `up` without faults. @param result its failure and changed resources */
export function verdictErrors(
  { verdicts = [], failure: failedPreview }: StackOutcome,
  { failure, changes }: { failure?: string; changes: string[] },
): string[] {
  // `previewErrors` covers this case.
  if (failedPreview) return [];
  const refusal = verdicts.find(stopsRun);
  if (refusal && failure === undefined) return [`up succeeds, but its preview refuses: ${refusal.text}`];
  // The guards read the next machine configurations, so the Image Factory gets a new schematic before they decide.
  const ofCluster = changes.filter((change) => !/^create \S+-schematic$/.test(change));
  if (refusal) return ofCluster.map((change) => `a refused up has made a change: ${change}`);
  const isAllowed = verdicts.every(({ kind }) => kind === "overridden");
  return isAllowed && knowable.test(failure ?? "") ? [`the preview allows what up refuses: ${failure}`] : [];
}
