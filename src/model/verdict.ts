/**
 * The decision of a guard (a safety check) about a step of `up`. The terminal, the pull request comment, the JSON
 * output and `up` all read this type.
 */

export type Verdict = { kind: "allowed" } | ReportedVerdict;

/** A verdict that people must see. */
export type ReportedVerdict = Refused | Unknown | Overridden;

interface Named {
  /** Name in guards.ts. @default the verdict is derived from a planned change or from an error */
  guard?: string;
}

export interface Refused extends Named {
  kind: "refused";
  /** The reason and the way out. */
  text: string;
  /** The error of `up`. @default `text` */
  error?: string;
  /** Whether `up` starts anyway, because it first repairs the cluster or waits for it. @default false */
  isProvisional?: true;
}

/**
 * The guard got no answer from the system that it checks. `up` still starts, because it may be the repair, but only
 * takes the guarded step once the system answers.
 */
interface Unknown extends Named {
  kind: "unknown";
  text: string;
  /** Whether a setting allows the loss of the data that the guard could not list. @default false */
  losesData?: true;
}

/** The guard would refuse, but a setting allows the step. */
interface Overridden extends Named {
  kind: "overridden";
  setting: string;
  text: string;
  /** @default false */
  losesData?: true;
}

export const allowed: Verdict = { kind: "allowed" };

export function refused(text: string, details: Pick<Refused, "error" | "isProvisional"> = {}): Refused {
  return { kind: "refused", text, ...details };
}

/** @param problem undefined or empty if there is none */
export function refusedIf(problem: string | undefined): Verdict {
  return problem ? refused(problem) : allowed;
}

export function unknown(text: string): Unknown {
  return { kind: "unknown", text };
}

/** Returns whether a verdict stops a run before its first change. */
export function stopsRun(verdict: Verdict): verdict is Refused {
  return verdict.kind === "refused" && !verdict.isProvisional;
}

export function errorOf(verdict: Refused | Unknown): string {
  return (verdict.kind === "refused" && verdict.error) || verdict.text;
}

/** Must be called immediately before a step. @throws Error unless the step is allowed */
export function enforce(verdict: Verdict): void {
  if (verdict.kind === "refused" || verdict.kind === "unknown") throw new Error(errorOf(verdict));
}
