/** Reports numbers that YAML reads differently than intended. */
import type { z } from "zod";
import { leavesOf } from "./leaf-values.ts";
import { type Problem, pathOf } from "./problems.ts";
import { definitionOf, schemasAt } from "./schema-tree.ts";

/** Returns the text of the number at a path, as it is in the file. */
export type Written = (path: readonly PropertyKey[]) => string | undefined;

/**
 * Reports numbers with a leading zero or a base, and versions such as `tag: 1.30` in chart values that lose a digit.
 */
export function numberProblems(schema: z.core.$ZodType, value: unknown, written: Written): Problem[] {
  return leavesOf(value).flatMap(({ leaf, path }) =>
    typeof leaf === "number" ? problemOf(schema, value, path, leaf, written(path) ?? String(leaf)) : [],
  );
}

function problemOf(
  schema: z.core.$ZodType,
  root: unknown,
  path: PropertyKey[],
  value: number,
  text: string,
): Problem[] {
  if (text === String(value)) return [];
  const at = { path: pathOf(path), value, written: text };
  const types = schemasAt(schema, root, path).map((candidate) => definitionOf(candidate).type);
  if (types.includes("number")) {
    if (!/^[-+]?0[\dxo]/i.test(text)) return [];
    return [{ ...at, message: "has a leading zero, which programs read in different ways", hint: `write ${value}` }];
  }
  const isVersion = /(version|tag)$/i.test(String(path.at(-1))) && !types.includes("string");
  if (!isVersion) return [];
  return [{ ...at, message: `is read as the number ${value}`, hint: `write it in quotes: "${text}"` }];
}
