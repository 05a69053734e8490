/** Decides which of Pulumi's flags a stack refuses, from its command and the URNs in its state. Pure functions. */
import type { InstallerResource } from "../../../../components/talos-image/resource-names.ts";
import { settingsPlace } from "../../../config/command-name.ts";
import { type EngineCommand, isReview } from "../../../model/engine-command.ts";
import { isOfFamily, types } from "../../../model/resource-types.ts";
import { includes, includesWith, isPartial, matchesAny, replaces, type Selection } from "../../../model/selection.ts";
import { chainOf, fullTypeOf, isPartOf, nameOf, stackOf, urnOf } from "../../../model/urn.ts";
import { guardReplacement, partialDestroy } from "../../../operations/guards/deletion-guard.ts";
import { hasGuard } from "../../../operations/guards/deployed-stack.ts";
import {
  replacedConfiguration,
  replacedMachine,
  replacedSecrets,
} from "../../../operations/guards/replacement-hooks.ts";

/** Returns whether a resource is one of Orrery's components, or inside one. */
export function isOfOrrery(urn: string): boolean {
  return chainOf(urn).some((type) => isOfFamily(type, "orrery"));
}

/**
 * Returns whether the command line shows that the run deletes all resources. A destroy with `--target` never counts,
 * because it misses the components that the program creates during the destroy, and the engine then writes an invalid
 * state.
 */
export function destroysAll({ verb, selection }: EngineCommand, urns: readonly string[]): boolean {
  return verb === "destroy" && !selection.excludesProtected && namesNone(selection, urns);
}

function namesNone(selection: Selection, urns: readonly string[]): boolean {
  return selection.targets.length === 0 && urns.every((urn) => includes(selection, urn));
}

/**
 * Refuses a destroy of a part of a cluster. If the extent depends on dependencies or `protect`, the decision is left to
 * the deletion guard, the resource that a destroy deletes first.
 */
export function partialDestroyProblem(command: EngineCommand, urns: readonly string[]): string | undefined {
  const { verb, selection } = command;
  if (verb !== "destroy" || destroysAll(command, urns)) return undefined;
  const mayBeWhole = namesNone(selection, urns);
  const own = urns.filter(isOfOrrery).map((urn) => (mayBeWhole ? undefined : includes(selection, urn)));
  const isRefused = own.includes(true) || (own.includes(undefined) && !hasGuard(urns));
  return isRefused ? `nothing was deleted: ${partialDestroy()}` : undefined;
}

/** Refuses targets that include the stack's own resource. The state would keep components without their parent. */
export function targetedStackProblem({ verb, selection }: EngineCommand, urns: readonly string[]): string | undefined {
  const isTargeted = urns.some((urn) => fullTypeOf(urn) === types.stack && matchesAny(selection.targets, urn));
  return verb === "destroy" && isTargeted
    ? "nothing was deleted: --target includes the stack itself, which can leave an invalid state; run `destroy` without --target"
    : undefined;
}

export function partialCreationProblem(cluster: string, command: EngineCommand): string | undefined {
  return (command.verb === "up" || isReview(command)) && isPartial(command.selection)
    ? `cluster ${cluster} cannot be created in part, because its resources need each other; first run \`up\` without --target and --exclude`
    : undefined;
}

/** Refuses to exclude a new node before the first change. `ExcludedCreations` only finds that during the run. */
export function excludedNodesProblem(
  { selection }: EngineCommand,
  urns: readonly string[],
  nodes: readonly string[],
): string | undefined {
  const cluster = urns.find((urn) => fullTypeOf(urn) === types.talosCluster);
  if (!cluster || selection.withDependents) return undefined;
  const excluded = nodes.filter((node) => {
    const parts = [types.vm, types.configurationApply].map((type) =>
      urnOf(stackOf(cluster), [...chainOf(cluster), type], node),
    );
    return !parts.some((urn) => urns.includes(urn)) && parts.some((urn) => matchesAny(selection.excludes, urn));
  });
  return excluded.length > 0
    ? `--exclude leaves out new nodes that other resources depend on (${excluded.join(", ")}); add --exclude-dependents, or remove them from ${settingsPlace()}`
    : undefined;
}

/**
 * Refuses to configure nodes while `--target` or `--exclude` skips their new installer. A configuration needs the
 * installer's digest, but doesn't depend on the installer's resource, so the engine wouldn't notice.
 */
export function skippedInstallersProblem(
  { selection }: EngineCommand,
  urns: readonly string[],
  installers: readonly InstallerResource[],
): string | undefined {
  const cluster = urns.find((urn) => fullTypeOf(urn) === types.talosCluster);
  if (!cluster) return undefined;
  const parents = chainOf(cluster).slice(0, -1);
  const beside = (chain: string[], name: string): string => urnOf(stackOf(cluster), [...parents, ...chain], name);
  const above = urns.filter((urn) => chainOf(urn).every((type, index) => type === parents[index]));
  const has = (urn: string, ...needed: string[]): boolean => includesWith(selection, urn, [...above, ...needed]);
  const isConfigured = (node: string): boolean =>
    has(
      beside([types.talosCluster, types.configurationApply], node),
      beside([types.talosCluster, types.vm], node),
      cluster,
    );
  const nodes = installers.flatMap(({ image, type, name, nodes }) => {
    const urn = beside([types.talosImage, type], name);
    return urns.includes(urn) || has(urn, beside([types.talosImage], image)) ? [] : nodes.filter(isConfigured);
  });
  return nodes.length > 0
    ? `the run configures ${nodes.join(", ")}, but leaves out their new installer; run \`up\` without --target and --exclude`
    : undefined;
}

interface ReplacementProblem {
  guard: "secrets" | "machines" | "configuration-replacement" | "record-replacement";
  text: string;
}

/**
 * Returns the refusals of `--replace` that follow from the URN alone. Resource hooks refuse the other cases, and also
 * replacements through `pulumi state taint`.
 */
export function replacementProblems(
  cluster: string,
  selection: Selection,
  urns: readonly string[],
): ReplacementProblem[] {
  return urns
    .filter((urn) => replaces(selection, urn))
    .flatMap((urn): ReplacementProblem[] => {
      const isOfCluster = (type: string): boolean => isPartOf(urn, types.talosCluster, type);
      if (isOfCluster(types.secrets)) return [{ guard: "secrets", text: replacedSecrets(cluster) }];
      if (isOfCluster(types.vm)) return [{ guard: "machines", text: replacedMachine(nameOf(urn)) }];
      if (isOfCluster(types.configurationApply))
        return [{ guard: "configuration-replacement", text: replacedConfiguration(nameOf(urn)) }];
      const isGuard = fullTypeOf(urn) === types.deletionGuard || isPartOf(urn, types.deletionGuard);
      return isGuard ? [{ guard: "record-replacement", text: guardReplacement }] : [];
    });
}

/**
 * Returns whether a run can leave out a change of these resources. The engine always includes providers.
 * Source: github.com/pulumi/pulumi, v3.280.0: pkg/resource/deploy/step_generator.go (`isImplicitlyTargetedResource`).
 */
export function leavesOut(command: EngineCommand, urns: readonly string[]): boolean {
  if (command.verb === "refresh" && command.caller !== "orrery") return true;
  return urns.some((urn) => !isOfFamily(fullTypeOf(urn), "pulumi") && !includes(command.selection, urn));
}
