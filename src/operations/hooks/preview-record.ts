/** Collects the reports, deletions and hook errors of a plain `pulumi preview`, for the summary at its end. */
import type * as pulumi from "@pulumi/pulumi";
import type { Override } from "../../config/overrides.ts";
import { messageOf } from "../../model/message.ts";
import type { Report } from "../../model/reports.ts";
import { currentRun, type RunStore } from "../sdk-patches/run-store.ts";

export interface PreviewRecord {
  reports: { report: Report; urn?: string }[];
  overrides: Override[];
  /** URNs of the deletions for which the engine has called a hook. */
  deletions: Set<string>;
  /** Errors of hooks. The first one ends the plan. */
  errors: { urn: string; message: string }[];
}

const records = new WeakMap<RunStore, PreviewRecord>();

export function startRecord(): PreviewRecord {
  const record: PreviewRecord = { reports: [], overrides: [], deletions: new Set(), errors: [] };
  records.set(currentRun(), record);
  return record;
}

/** Returns what this preview has recorded for its closing summary; undefined if it has no summary. */
export function previewRecord(): PreviewRecord | undefined {
  return records.get(currentRun());
}

export function recorded(hook: pulumi.ResourceHookFunction): pulumi.ResourceHookFunction {
  const record = previewRecord();
  if (!record) return hook;
  return async (args) => {
    if (!args.newInputs) record.deletions.add(args.urn);
    try {
      await hook(args);
    } catch (error) {
      record.errors.push({ urn: args.urn, message: messageOf(error) });
      throw error;
    }
  };
}
