/**
 * The resources that the user has selected with Pulumi's flags or their variables. Pure functions.
 * Source: github.com/pulumi/pulumi, v3.280.0: pkg/cmd/pulumi/pulumi.go (`declareFlagsAsEnvironmentVariables`),
 * pkg/resource/deploy/deployment.go (`UrnTargets`), and step_generator.go (`isIncludedInOperation`).
 */
import { flagValue, isTrue, optionVariable, type PulumiArguments } from "./pulumi-arguments.ts";
import { types } from "./resource-types.ts";
import { stackOf, urnOf } from "./urn.ts";

export interface Selection {
  /** URNs and patterns. Without any, all resources are targets. */
  targets: readonly string[];
  excludes: readonly string[];
  replaces: readonly string[];
  /** Whether the resources that depend on a target or on an excluded one are treated like it. */
  withDependents: boolean;
  /** Whether a destroy leaves out the protected resources. A program cannot read which ones these are. */
  excludesProtected: boolean;
}

export const everyResource: Selection = {
  targets: [],
  excludes: [],
  replaces: [],
  withDependents: false,
  excludesProtected: false,
};

/**
 * Reads the selection of a Pulumi command. A list such as the targets joins the values of its `PULUMI_OPTION_` variable
 * and of its flags. A command ignores the variables of flags that it does not have.
 */
export function selectionIn(call: PulumiArguments, env: NodeJS.ProcessEnv): Selection {
  const valuesOf = (flag: string): string[] => [
    ...fieldsOf(env[optionVariable(flag)] ?? ""),
    ...(call.flags[flag] ?? []),
  ];
  const ofUpdate = (flag: string): string[] =>
    call.verb === "destroy" || call.verb === "refresh" ? [] : valuesOf(flag);
  const isSet = (flag: string): boolean => isTrue(flagValue(call, flag, env));
  const targets = [...valuesOf("target"), ...ofUpdate("target-replace")];
  const excludes = valuesOf("exclude");
  const excludesDependents = excludes.length > 0 && call.verb !== "destroy" && isSet("exclude-dependents");
  return {
    targets,
    excludes,
    replaces: [...ofUpdate("replace"), ...ofUpdate("target-replace")],
    withDependents: targets.length > 0 ? isSet("target-dependents") : excludesDependents,
    excludesProtected: call.verb === "destroy" && isSet("exclude-protected"),
  };
}

/** Returns the fields of a line of CSV. */
function fieldsOf(line: string): string[] {
  return [...line.matchAll(/"((?:[^"]|"")*)"|[^,]+/g)].map(([field, quoted]) => quoted?.replaceAll('""', '"') ?? field);
}

/** Returns whether the user has passed `--target` or `--exclude`. */
export function isPartial({ targets, excludes }: Selection): boolean {
  return targets.length + excludes.length > 0;
}

/** Returns whether a run contains a resource; undefined if its dependencies decide, which a program cannot read. */
export function includes({ targets, excludes, withDependents }: Selection, urn: string): boolean | undefined {
  if (targets.length === 0) return matchesAny(excludes, urn) ? false : withDependents ? undefined : true;
  if (matchesAny(targets, urn)) return true;
  if (!withDependents) return false;
  const name = stackOf(urn);
  return matchesAny(targets, urnOf(name, [types.stack], `${name.project}-${name.stack}`)) || undefined;
}

/** Like {@link includes}, if it is known what the resource depends on, directly or not. */
export function includesWith(selection: Selection, urn: string, dependencies: readonly string[]): boolean {
  const { targets, excludes } = selection;
  const isReached = (patterns: readonly string[]): boolean => dependencies.some((each) => matchesAny(patterns, each));
  return includes(selection, urn) ?? (targets.length > 0 ? isReached(targets) : !isReached(excludes));
}

/** Returns whether a run is certain to replace a resource of the state. */
export function replaces(selection: Selection, urn: string): boolean {
  return matchesAny(selection.replaces, urn) && includes(selection, urn) === true;
}

/** In a pattern, `**` matches any text, and `*` any text without a colon. */
export function matchesAny(patterns: readonly string[], urn: string): boolean {
  const sourceOf = (part: string): string => ({ "**": ".*", "*": "[^:]*" })[part] ?? `\\${part}`;
  return patterns.some((pattern) => new RegExp(`^${pattern.replace(/\*\*|[\\^$.*+?()[\]{}|]/g, sourceOf)}$`).test(urn));
}
