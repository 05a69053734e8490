/** Turns the arguments of `Cluster` into the content of a stack file. */
import * as pulumi from "@pulumi/pulumi";
import { isObject } from "../../config/is-object.ts";
import { argumentsPlace, ConfigError, type Problem, pathOf } from "../../config/problems.ts";
import { knownValue } from "../../operations/hooks/after-up.ts";

const secret = {
  message: "is secret",
  hint: "settings appear in previews, in messages and on the hosts; keep secrets in the stack's configuration, or wrap a value that is not confidential in pulumi.unsecret",
};

export const unknownArgument = {
  message: "is not known yet",
  hint: "the settings decide which resources exist, so a preview needs them; first deploy the resource that has this output, with --target or in another stack",
};

/** Returns the outputs in the arguments, without those that a promise contains. */
export function outputsIn(value: unknown): pulumi.Output<unknown>[] {
  if (pulumi.Output.isInstance(value)) return [value];
  if (pulumi.Resource.isInstance(value)) return [];
  return Array.isArray(value) || isObject(value) ? Object.values(value).flatMap(outputsIn) : [];
}

/**
 * Returns a copy with the values of outputs and promises, and without undefined properties.
 * @param name of the cluster, unless the arguments have one
 * @throws pulumi.RunError with the path of each value that is secret or unknown
 */
export async function plainArguments(name: string, args: object): Promise<unknown> {
  const problems: Problem[] = [];
  const copy = async (value: unknown, path: PropertyKey[]): Promise<unknown> => {
    if (value instanceof Promise) return copy(await value, path);
    const refuse = (problem: typeof secret) =>
      void problems.push({ file: argumentsPlace, path: pathOf(path), ...problem });
    if (pulumi.Resource.isInstance(value)) return refuse({ message: "is a resource", hint: "pass one of its outputs" });
    if (pulumi.Output.isInstance(value)) {
      // Wrap the value in a list, to tell a value that is undefined from one that is unknown.
      const known = await knownValue(value.apply((content) => [content]));
      if (await pulumi.isSecret(value)) return refuse(secret);
      return known ? copy(known[0], path) : refuse(unknownArgument);
    }
    if (!Array.isArray(value) && !isObject(value)) return value;
    // One at a time, so that the problems have the order of the arguments.
    const entries: [string, unknown][] = [];
    for (const [key, item] of Object.entries(value))
      entries.push([key, await copy(item, [...path, Array.isArray(value) ? Number(key) : key])]);
    if (Array.isArray(value)) return entries.map(([, item]) => item);
    return Object.fromEntries(entries.filter(([, item]) => item !== undefined));
  };
  const plain = await copy(args, []);
  if (problems.length > 0) throw new pulumi.RunError(new ConfigError(problems).message);
  return { name, ...(plain as object) };
}
