/** Derives the engine's steps from the state and from the resources of the program. */
import type * as pulumi from "@pulumi/pulumi";
import { valueAt } from "../../config/schema-tree.ts";
import { nameOf } from "../../model/urn.ts";
import type { Step } from "../hooks/guard-hooks.ts";
import { knownInputs } from "../hooks/plain-inputs.ts";
import type { State } from "../hooks/read-state.ts";
import { hasEngineTransforms } from "../sdk-patches/engine-transforms.ts";

type Values = Record<string, unknown>;

type PlannedResource = Pick<pulumi.ResourceTransformationArgs, "type" | "name" | "props" | "opts">;

/** Parents and API versions are left out, because the engine follows aliases for them. */
export function keyOf({ type, name }: Pick<Step, "type" | "name">): string {
  return `${type.split(":").at(-1)} ${name}`;
}

/** Returns the deletion of each stored resource by its key. A program can only read outputs, which stand in for inputs. */
export function storedSteps(state: State): Map<string, Step> {
  const steps = Object.entries(state).map(
    ([urn, { type, outputs }]): Step => ({ urn, type, name: nameOf(urn), oldInputs: outputs, oldOutputs: outputs }),
  );
  return new Map(steps.map((step) => [keyOf(step), step]));
}

/** Returns the creation of a resource, or with `stored` its update. */
export async function plannedStep({ type, name, props, opts }: PlannedResource, stored?: Step): Promise<Step> {
  const inputs = await knownInputs(props);
  if (!stored) return { urn: "", type, name, newInputs: inputs };
  // The result of a transform would look like a change, so only the hooks can compare the inputs.
  const ignored = hasEngineTransforms() ? ["*"] : (opts.ignoreChanges ?? []);
  return { ...stored, newInputs: withIgnored(inputs, stored.oldOutputs ?? {}, ignored) };
}

/** @param paths of the option `ignoreChanges`, such as `disks[0].speed` */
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
