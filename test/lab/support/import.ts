import type { StackOutcome } from "../../../src/cli/summary/outcome.ts";
import { defaultsVersions } from "../../../src/config/defaults.ts";
import type { ImportRequest } from "../../../src/features/import/cli/new-stack.ts";
import { runImport } from "../../../src/features/import/cli/run-import.ts";
import type { FaultRule } from "../../../src/lab/world/faults.ts";
import { resourceOf } from "../../../src/model/urn.ts";
import { neverStopped, type TestSite } from "./site.ts";
import { checkOutput } from "./unexpected-output.ts";

/** Runs `orrery import` in the lab. */
export async function importOf(site: TestSite, stack: string, more: Partial<ImportRequest> = {}, faults?: FaultRule[]) {
  const lines: string[] = [];
  const request = { stack, lab: true, folder: site.folder, ...more };
  const result = await runImport(request, { stop: neverStopped, faults }, (line) => lines.push(line));
  checkOutput(lines.join("\n"));
  return result;
}

/** The warning for a cluster whose release sets no defaults. Cilium's values differ between them. */
export function assumedDefaults(stack: string): string {
  const later = defaultsVersions.slice(1).join(" or ");
  return `the release sets no defaults, so the cluster gets v1.4; if \`npx orrery preview ${stack}\` changes add-ons, set releases.stable.defaults in Pulumi.shared.yaml to ${later} before \`up\``;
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
