/** Shortens the diff of a chart by showing an added or removed map or list as one YAML block, not field by field. */
import { stringify } from "yaml";
import { type FieldChange, hiddenValue } from "../../model/chart-changes.ts";
import type { Difference } from "./differences.ts";
import type { Mask } from "./secrecy.ts";

interface Leaf {
  keys: (string | number)[];
  value: unknown;
}

/**
 * Returns each added or removed map or list as one change in YAML.
 * @param shown the same differences without their secrets
 */
export function blocksOf(all: readonly Difference[], shown: readonly FieldChange[], mask: Mask): FieldChange[] {
  const leaves = all.flatMap(({ block, before, after }, index) => {
    const side = before === undefined ? "after" : "before";
    const value = shown[index]?.[side] === hiddenValue ? hiddenValue : (before ?? after);
    return block ? { ...block, side, value } : [];
  });
  return [...Map.groupBy(leaves, ({ path }) => path)].flatMap(([path, group]) => {
    if (!group[1]) return [];
    return { path: mask(path), [group[1].side]: stringify(treeOf(group, 0, mask), { lineWidth: 0 }).trimEnd() };
  });
}

function treeOf(leaves: readonly Leaf[], depth: number, mask: Mask): unknown {
  const first = leaves[0]?.keys[depth];
  if (first === undefined) return leaves[0]?.value;
  const entries = [...Map.groupBy(leaves, ({ keys }) => keys[depth])].map(
    ([key, group]) => [mask(String(key)), treeOf(group, depth + 1, mask)] as const,
  );
  return typeof first === "number" ? entries.map(([, item]) => item) : new Map(entries);
}
