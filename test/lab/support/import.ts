import { resourceOf } from "../../../facts/urn.ts";
import type { ImportRequest } from "../../../fleet/import/new-stack.ts";
import { runImport } from "../../../fleet/import/run-import.ts";
import type { StackOutcome } from "../../../fleet/summary/outcome.ts";
import type { FaultRule } from "../../../lab/world/faults.ts";
import { neverStopped, type TestSite } from "./site.ts";

/** Runs `orrery import` in the lab. */
export function importOf(site: TestSite, stack: string, more: Partial<ImportRequest> = {}, faults?: FaultRule[]) {
  return runImport({ stack, lab: true, folder: site.folder, ...more }, { stop: neverStopped, faults }, () => {});
}

/** Returns what has happened to nodes, VMs and networks. */
export function events(site: TestSite, mark: number): string[] {
  const records = site.recordsSince(mark).filter(({ kind }) => !/^(schematic|command)\.|^node\.register/.test(kind));
  return records.map(({ kind, subject }) => `${kind} ${subject}`);
}

/** Returns the changes of a stack: `update Release luna-cilium`. */
export function changesOf(outcome?: StackOutcome): string[] {
  return (outcome?.changes ?? []).map(({ operation, urn }) => `${operation} ${resourceOf(urn)}`).sort();
}
