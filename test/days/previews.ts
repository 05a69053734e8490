/** Compares a preview with what the next `up` has done to the nodes that ran before it. */
import { nameOf } from "../../facts/urn.ts";
import { rebootsOf } from "../../fleet/review/reboots.ts";
import type { StackOutcome } from "../../fleet/run/outcome.ts";
import type { WorldState } from "../../lab/world/state.ts";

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
  return Object.entries(before.parts.talos?.machines ?? {}).flatMap(([key, { active, phase }]) => {
    if (!active || phase !== "running") return [];
    const old = active.nodeName;
    const name = after.parts.talos?.machines[key]?.active?.nodeName ?? old;
    const [announced, reboots] = [rebootsOf(name, preview, false).length, count("node.running", name)];
    const isDrained = count("node.drain", old) > 0;
    const namesDrain = preview.changes.some(
      ({ urn, effect }) => nameOf(urn) === old && effect?.includes("with a drain"),
    );
    return [
      (isComplete ? reboots !== announced : reboots > announced) &&
        `${name} has rebooted ${reboots} times, but the preview names ${announced}`,
      isDrained && announced === 0 && !namesDrain && `${old} was drained, which the preview does not name`,
      name !== old && !isDrained && `${old} became ${name} without a drain`,
    ].filter((error) => error !== false);
  });
}
