/**
 * The resources that the user has selected with `--target` or `--exclude`. The engine does not tell the program, so they
 * are only known if `orrery exec` has passed them on, or if they come from Pulumi's own variables.
 * Source: github.com/pulumi/pulumi, v3.280.0: pkg/cmd/pulumi/pulumi.go (`declareFlagsAsEnvironmentVariables`), and
 * pkg/resource/deploy/deployment.go (`UrnTargets`).
 */
import { isTrue, optionVariable, pulumiArguments } from "./pulumi-arguments.ts";

export interface Selection {
  /** URNs and patterns. Without any, all resources are targets. */
  targets: string[];
  excludes: string[];
  /** Whether the resources that depend on a target or on an excluded one are treated like it. */
  withDependents: boolean;
}

/** Contains the flags of the command line that select resources, as JSON. */
const flagsVariable = "ORRERY_PULUMI_SELECTION";

const selecting = ["target", "target-replace", "exclude", "target-dependents", "exclude-dependents"] as const;

type Flag = (typeof selecting)[number];

/** Returns the variable that tells the program which resources these arguments of Pulumi select. */
export function selectionVariables(args: readonly string[]): NodeJS.ProcessEnv {
  const { flags } = pulumiArguments(args);
  const given = selecting.filter((flag) => flags[flag]).map((flag) => [flag, flags[flag]]);
  return { [flagsVariable]: given.length > 0 ? JSON.stringify(Object.fromEntries(given)) : undefined };
}

/** A flag takes precedence over its variable. */
export function selectionIn(env: NodeJS.ProcessEnv): Selection {
  const flags: Partial<Record<Flag, string[]>> = JSON.parse(env[flagsVariable] || "{}");
  const valuesOf = (flag: Flag): string[] => flags[flag] ?? fieldsOf(env[optionVariable(flag)] ?? "");
  const targets = [...valuesOf("target"), ...valuesOf("target-replace")];
  const dependents = valuesOf(targets.length > 0 ? "target-dependents" : "exclude-dependents").at(-1);
  return { targets, excludes: valuesOf("exclude"), withDependents: isTrue(dependents) };
}

/** Returns the fields of a line of CSV. */
function fieldsOf(line: string): string[] {
  return [...line.matchAll(/"((?:[^"]|"")*)"|[^,]+/g)].map(([field, quoted]) => quoted?.replaceAll('""', '"') ?? field);
}

/** In a pattern, `**` matches any text, and `*` any text without a colon. */
export function matchesAny(patterns: readonly string[], urn: string): boolean {
  const sourceOf = (part: string): string => ({ "**": ".*", "*": "[^:]*" })[part] ?? `\\${part}`;
  return patterns.some((pattern) => new RegExp(`^${pattern.replace(/\*\*|[\\^$.*+?()[\]{}|]/g, sourceOf)}$`).test(urn));
}
