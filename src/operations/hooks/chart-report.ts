import * as pulumi from "@pulumi/pulumi";
import type { ReleaseChanges } from "../../model/chart-changes.ts";
import { chartLines, uncheckedTexts, warningTexts } from "../../model/chart-text.ts";
import { meaningOf } from "../../model/effects.ts";
import { unknown } from "../../model/verdict.ts";
import { isVerbose } from "../clients/progress.ts";
import { hookLog, sendReport } from "./hooks.ts";
import { previewRecord } from "./preview-record.ts";

/**
 * Reports the changes of charts, shows them if the run has no summary, and warns about what was not checked.
 * The program itself must call it, because Pulumi's engine ignores messages from hooks.
 */
export function reportChartChanges(releases: readonly ReleaseChanges[]): void {
  const lines = chartLines(releases, isVerbose(), pulumi.runtime.isDryRun() ? "ORRERY_VERBOSE=1" : undefined);
  if (lines.length > 0 && !previewRecord()) void pulumi.log.info(withoutColorTags(lines.join("\n")));
  for (const release of releases) sendReport({ kind: "chart", release });
  for (const text of warningTexts(releases).map(withoutColorTags)) hookLog("warn")(text);
  for (const text of uncheckedTexts(releases).map(withoutColorTags)) hookLog("warn")(text, meaningOf(unknown(text)));
}

/** Escapes tags such as `<{%fg 1%}>` in the text of a chart, which the engine would interpret. */
export function withoutColorTags(text: string): string {
  return text.replaceAll("<{%", "\\u003c{%");
}
