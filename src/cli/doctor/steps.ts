/** Names the step of docs/platform.md that a finding belongs to. */
import type { CheckResult, Diagnosis } from "./findings.ts";

/** The headings of the page, in their order. */
export const steps = {
  site: "Create the site",
  state: "Choose a place for the state",
  files: "Edit the stack files",
  tokens: "Create the API tokens",
  hosts: "Prepare the hosts",
  router: "Configure the router",
  machine: "Connect your machine",
  repository: "Fill the Git repository",
  secrets: "Set the secrets",
  deploy: "Deploy",
  login: "Create the clients in Zitadel",
} as const;
export type Step = keyof typeof steps;

const stepOfCheck: Record<string, Step> = {
  tools: "site",
  backend: "state",
  API: "tokens",
  privileges: "tokens",
  secrets: "secrets",
};

/** Returns `step 4 of docs/platform.md, "Create the API tokens"`. */
export function titleOf(step: Step): string {
  return `step ${Object.keys(steps).indexOf(step) + 1} of docs/platform.md, "${steps[step]}"`;
}

export function inStep(step: Step, finding: Diagnosis): Diagnosis {
  return { ...finding, step: titleOf(step) };
}

/**
 * Adds a step to each finding that has none. Checks that are not in `stepOfCheck` belong to the step for the stack
 * files.
 */
export function withSteps(results: readonly CheckResult[]): CheckResult[] {
  return results.map((result) => ({
    ...result,
    findings: result.findings.map((finding) =>
      finding.step ? finding : inStep(stepOfCheck[result.name] ?? "files", finding),
    ),
  }));
}

/** Removes the steps, for a site without downstream clusters, to which docs/platform.md does not apply. */
export function withoutSteps(results: readonly CheckResult[]): CheckResult[] {
  return results.map((result) => ({ ...result, findings: result.findings.map(({ step: _, ...finding }) => finding) }));
}
