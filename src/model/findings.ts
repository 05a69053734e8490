/**
 * The result of a guard, which is a safety check of the planned changes. A guard only reports what it has found; {@link
 * conclude} decides what follows.
 */
import type { EffectKind } from "./effects.ts";
import { decided, type GuardName, guards } from "./guards.ts";
import { allowed, refused, stopsRun, unknown, type Verdict } from "./verdict.ts";

export interface Finding {
  /** With `unknown`, a request has failed, and the guard cannot tell whether the change is safe. */
  kind: "refusal" | "warning" | "unknown";
  /** The reason and the way out. */
  text: string;
  /** Effects of the change that a preview lists. @default none */
  effects?: readonly EffectKind[];
  /** Only for a warning: the setting without which it would be a refusal. @default none */
  allowedBy?: string;
  /** Only for a refusal in a preview: `up` starts anyway, because it waits for the cluster and checks again. @default false */
  isProvisional?: true;
  /**
   * Limits the finding to the add-ons whose resource names have these prefixes. It only matters with `--target`.
   * @default no limit
   */
  prefixes?: readonly string[] | undefined;
}

type Details = Omit<Finding, "kind" | "text">;

const creatorOf =
  (kind: Finding["kind"]) =>
  (text: string, details?: Details): Finding => ({ kind, text, ...details });

export const finding = { refusal: creatorOf("refusal"), warning: creatorOf("warning"), unknown: creatorOf("unknown") };

/** Returns a refusal for each problem that is not undefined or empty. */
export function refusals(...problems: (string | undefined)[]): Finding[] {
  return problems.flatMap((text) => (text ? finding.refusal(text) : []));
}

export function warnings(...texts: (string | undefined)[]): Finding[] {
  return texts.flatMap((text) => (text ? finding.warning(text) : []));
}

export function isRefusal({ kind }: Finding): boolean {
  return kind === "refusal";
}

export function textsOf(findings: readonly Finding[], ...kinds: Finding["kind"][]): string[] {
  return findings.flatMap(({ kind, text }) => (kinds.includes(kind) ? text : []));
}

/** A verdict (the guard's final decision), with the findings that have caused it. */
export interface Conclusion {
  verdict: Verdict;
  causes: Finding[];
}

/**
 * Turns the findings of a guard into verdicts, and publishes them. Plain warnings get none.
 * The guard's entry in guards.ts says whether an unknown stops the run, and at which point.
 */
export function conclude(guard: GuardName, findings: readonly Finding[], isPreview: boolean): Conclusion[] {
  const conclusions = conclusionsFrom(findings, guards[guard].unknown, isPreview);
  if (conclusions.length === 0) decided(guard, allowed);
  return conclusions.map(({ verdict, causes }) => ({ verdict: decided(guard, verdict), causes }));
}

function conclusionsFrom(
  findings: readonly Finding[],
  policy: (typeof guards)[GuardName]["unknown"],
  isPreview: boolean,
): Conclusion[] {
  const needsAnswer = policy === "stops" || policy === "stopsPreview";
  const final = findings.filter((each) => isRefusal(each) && !each.isProvisional);
  const unknowns = findings.filter(({ kind }) => kind === "unknown");
  // A preview can run without access to the cluster, so a failed request only stops it with `stopsPreview`.
  const isStopped = unknowns.length > 0 && (policy === "stopsPreview" || (needsAnswer && !isPreview));
  if (final.length > 0 || isStopped) {
    const causes = findings.filter((each) => final.includes(each) || (needsAnswer && unknowns.includes(each)));
    return [{ verdict: refused(joined(causes)), causes }];
  }
  const overridden = Map.groupBy(findings, ({ allowedBy }) => allowedBy);
  return [
    ...findings
      .filter(isRefusal)
      .map((each) => ({ verdict: refused(each.text, { isProvisional: true }), causes: [each] })),
    ...(unknowns.length > 0 ? [{ verdict: unknown(joined(unknowns)), causes: unknowns }] : []),
    ...[...overridden].flatMap(([setting, causes]): Conclusion[] => {
      if (!setting) return [];
      const losesData = causes.some(({ effects }) => effects?.includes("data-loss"));
      return [
        { verdict: { kind: "overridden", setting, text: joined(causes), ...(losesData && { losesData }) }, causes },
      ];
    }),
  ];
}

/** Joins the texts without duplicates, because downstream clusters all report a mistake in their common settings. */
function joined(findings: readonly Finding[]): string {
  return [...new Set(findings.map(({ text }) => text))].join("\n");
}

/** Like {@link conclude}, for a guard whose findings lead to one verdict. */
export function concludeOne(guard: GuardName<"plan">, findings: readonly Finding[], isPreview = false): Verdict {
  return conclude(guard, findings, isPreview)[0]?.verdict ?? allowed;
}

/**
 * Throws immediately if the findings stop `up`. Use it if no other guard can run after a refusal.
 * @returns the other verdicts, which the caller must report
 * @throws Failure with the reasons
 */
export function enforceFindings(
  guard: GuardName<"plan">,
  findings: readonly Finding[],
  Failure: new (message: string) => Error = Error,
): Verdict[] {
  const verdicts = conclude(guard, findings, false).map(({ verdict }) => verdict);
  for (const verdict of verdicts) if (stopsRun(verdict)) throw new Failure(verdict.text);
  return verdicts;
}
