/** Predicts Pulumi's steps (create, update, delete) from the state and the program, so that checks can run early. */
import type * as pulumi from "@pulumi/pulumi";
import { valueAt } from "../../config/schema-tree.ts";
import type { StoredResources } from "../../model/stored-resources.ts";
import type { Step } from "../hooks/guard-hooks.ts";
import { knownInputs } from "../hooks/plain-inputs.ts";
import { hasEngineTransforms } from "../sdk-patches/engine-transforms.ts";

type Values = Record<string, unknown>;

type PlannedResource = Pick<pulumi.ResourceTransformationArgs, "type" | "name" | "props" | "opts">;

/**
 * Returns the key that matches a resource of the program with one in the state. Parents and API versions are left out,
 * because Pulumi follows aliases when they change.
 */
export function keyOf({ type, name }: Pick<Step, "type" | "name">): string {
  return `${type.split(":").at(-1)} ${name}`;
}

/**
 * Returns a deletion step for each resource in the state, by {@link keyOf}. A program can only read the outputs of
 * these resources, so they are also used as the old inputs.
 */
export function storedSteps(state: StoredResources): Map<string, Step> {
  const steps = [...state].map(
    ({ urn, type, name, outputs }): Step => ({ urn, type, name, oldInputs: outputs, oldOutputs: outputs }),
  );
  return new Map(steps.map((step) => [keyOf(step), step]));
}

/** Returns the step that creates a resource, or the step that updates it if `stored` is given. */
export async function plannedStep({ type, name, props, opts }: PlannedResource, stored?: Step): Promise<Step> {
  const inputs = await knownInputs(props);
  if (!stored) return { urn: "", type, name, newInputs: inputs };
  // The stored outputs include the effect of Pulumi `transforms`, and these inputs don't. To avoid false changes, treat
  // the inputs as unchanged, and leave the comparison to the resource's hooks.
  const ignored = hasEngineTransforms() ? ["*"] : (opts.ignoreChanges ?? []);
  return { ...stored, newInputs: withIgnored(inputs, stored.oldOutputs ?? {}, ignored) };
}

/** Returns the inputs with their stored values at `paths`, which come from `ignoreChanges`: `disks[0].speed`. */
function withIgnored(inputs: Values, stored: Values, paths: readonly string[]): Values {
  if (paths.includes("*")) return stored;
  const keep = (value: unknown, old: unknown, [key, ...rest]: string[]): unknown => {
    if (key === undefined) return old;
    if (typeof value !== "object" || value === null) return value;
    const copy = (Array.isArray(value) ? [...value] : { ...value }) as Values;
    for (const each of key === "*" ? Object.keys(copy) : [key]) {
      if (rest.length === 0 || each in copy) copy[each] = keep(copy[each], valueAt(old, [each]), rest);
    }
    return copy;
  };
  return paths.reduce((result, path) => keep(result, stored, path.match(/[^.[\]"]+/g) ?? []) as Values, inputs);
}
