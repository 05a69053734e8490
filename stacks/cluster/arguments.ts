/** Turns the arguments of `Cluster` into the content of a stack file. */
import * as pulumi from "@pulumi/pulumi";
import { isObject } from "../../config/is-object.ts";
import { argumentsPlace, ConfigError, type Problem, pathOf } from "../../config/problems.ts";

/**
 * Returns a copy without undefined properties.
 * @throws pulumi.RunError if it contains outputs or promises
 */
export function plainArguments(args: object): unknown {
  const problems: Problem[] = [];
  const copy = (value: unknown, path: PropertyKey[]): unknown => {
    if (pulumi.Output.isInstance(value) || value instanceof Promise) {
      const hint = "the cluster is planned before any resource exists; pass a plain value";
      problems.push({ file: argumentsPlace, path: pathOf(path), message: "is an output or a promise", hint });
      return undefined;
    }
    if (Array.isArray(value)) return value.map((item, index) => copy(item, [...path, index]));
    if (!isObject(value)) return value;
    const entries = Object.entries(value).filter(([, item]) => item !== undefined);
    return Object.fromEntries(entries.map(([key, item]) => [key, copy(item, [...path, key])]));
  };
  const plain = copy(args, []);
  if (problems.length > 0) throw new pulumi.RunError(new ConfigError(problems).message);
  return plain;
}
