/** Finds URLs that a chart builds from the address of a node, and that are invalid with an IPv6 address. */

import type { Bag } from "../../src/addons/charts/chart-files.ts";
import { leavesOf } from "../../src/config/leaf-values.ts";

/** Spegel adds the brackets to its first target. Source: github.com/spegel-org/spegel, v0.7.4: main.go. */
export function nodeUrlProblems(objects: readonly Bag[]): string[] {
  const args = leavesOf(objects).flatMap(({ path, leaf }) => (path.at(-2) === "args" ? String(leaf) : []));
  return args
    .filter((arg, index) => arg.includes("://$(NODE_IP)") && args[index - 1] !== "--mirror-targets")
    .map((arg) => `the argument ${arg} has no brackets around the node's IPv6 address`);
}
