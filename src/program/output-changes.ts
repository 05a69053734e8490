/**
 * Makes changes of stack outputs visible as steps. Pulumi does not count them as changes, so a script that skips
 * unchanged stacks would never publish a release, or record that a staging cluster runs it.
 */
import * as pulumi from "@pulumi/pulumi";
import type { SharedConfig } from "../config/index.ts";
import { isObject } from "../config/is-object.ts";
import { observe } from "../model/observation.ts";
import { types } from "../model/resource-types.ts";
import { revealed } from "../model/secret-marks.ts";
import type { StoredResources } from "../model/stored-resources.ts";
import { afterUp, knownValue } from "../operations/hooks/after-up.ts";
import type { Outputs } from "./options.ts";

type Values = Record<string, unknown>;

/**
 * A resource that only exists so that Pulumi diffs its inputs. Pass as `outputs` whatever a later run must read,
 * because a program can't read inputs from the state.
 */
class Recorded extends pulumi.ComponentResource {
  constructor(type: string, name: string, inputs: pulumi.Inputs, outputs: pulumi.Inputs = {}) {
    super(type, name, inputs);
    this.registerOutputs(outputs);
  }
}

/** Registers a resource for each release in `Pulumi.shared.yaml`, with its settings as inputs. */
export function registerReleases(releases: SharedConfig["releases"]): void {
  for (const [name, release] of Object.entries(releases)) new Recorded(types.release, name, release);
}

/**
 * Registers a resource with a revision number for each output, which increases while the output differs from the stored
 * one. The values themselves wouldn't work as inputs, because a failed `up` stores a resource's inputs, but not the
 * stack's outputs.
 * @param next the outputs of this run, with undefined for absent ones; none of them secret
 * @param stored those of the last successful `up`
 */
export function registerOutputChanges(state: StoredResources, next: Outputs, stored: Values): void {
  const before = state.outputsOf(types.outputs) ?? {};
  const revisions = Object.fromEntries(
    Object.entries(next).map(([name, value]) => [name, revisionOf(value, stored[name], Number(before[name] ?? 0))]),
  );
  new Recorded(types.outputs, "outputs", revisions, revisions);
}

/** Returns the next revision of an output. It awaits the value, so that the resource gets no dependencies. */
async function revisionOf(next: unknown, stored: unknown, last: number): Promise<number | string> {
  const seen = await observe(() => knownValue(pulumi.output({ next })));
  // An unknown output may turn out unchanged, so its revision is unknown too. A saved plan then accepts either.
  if (!seen.isKnown || !seen.value) return afterUp(last + 1);
  return isSame(seen.value.next, revealed(stored)) ? last : last + 1;
}

/** Compares values, and treats undefined and null as absent, because the state stores neither. */
function isSame(next: unknown, stored: unknown): boolean {
  if (Array.isArray(next) && Array.isArray(stored))
    return next.length === stored.length && next.every((item, index) => isSame(item, stored[index]));
  if (isObject(next) && isObject(stored))
    return Object.keys({ ...next, ...stored }).every((key) => isSame(next[key], stored[key]));
  return (next ?? undefined) === (stored ?? undefined);
}
