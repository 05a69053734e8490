/** Reads the findings of a guard of the plan. */
import { type Finding, textsOf } from "../../src/model/findings.ts";

/** Returns the refusals and unknowns; undefined if there are none. */
export function problemIn(findings: readonly Finding[]): string | undefined {
  return textsOf(findings, "refusal", "unknown").join("\n") || undefined;
}

/** Returns the warnings. @throws Error with the refusals and unknowns */
export function obey(findings: readonly Finding[]): string[] {
  const problem = problemIn(findings);
  if (problem) throw new Error(problem);
  return textsOf(findings, "warning");
}

/** Returns one line for each finding, with the refusals first. */
export function linesOf(findings: readonly Finding[]): string {
  const refusals = textsOf(findings, "refusal").map((text) => `refused: ${text}`);
  return [...refusals, ...textsOf(findings, "warning", "unknown")].join("\n");
}
