import { orrery } from "../../config/command-name.ts";
import { changeLines } from "../../program/summary/plan-text.ts";
import type { StackOutcome } from "../summary/outcome.ts";
import { consequenceLines, consequencesOf } from "./consequences.ts";

/** Describes the other pending changes that `replace` would deploy, based on a preview of the cluster. */
export function pendingLines(preview: StackOutcome, replaced: string): string[] {
  const { stack, result, effects = [] } = preview;
  const ofOthers = effects.filter(({ kind, node }) => node !== replaced || kind.endsWith("-loss"));
  const known = [...changeLines(preview), ...consequenceLines(consequencesOf(ofOthers, []))];
  const lines = known.length > 0 ? [`This also deploys the pending changes of ${stack}:`, ...known] : [];
  if (result !== "failed" && result !== "skipped") return lines;
  const command = orrery(`preview ${stack} --only`);
  return [
    ...lines,
    `The preview has failed, so this may deploy changes that are not listed. For the cause, run ${command}`,
  ];
}
