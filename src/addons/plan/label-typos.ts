/** Finds labels that were meant to select an add-on, but do not. */

import { distance } from "fastest-levenshtein";
import type { ClusterConfig } from "../../config/cluster.ts";
import { type Problem, pathOf } from "../../config/problems.ts";
import { describeSetting } from "../../model/answers.ts";
import type { Addon } from "../addon.ts";

/**
 * Reports labels that are a typo of a label that selects an add-on, and labels that are named after an add-on which a
 * different label selects.
 * @param unselected add-ons that the stack file neither enables nor disables
 */
export function labelTypos(
  labels: Readonly<Record<string, string>>,
  catalogue: readonly Addon[],
  unselected: readonly Addon[],
): Problem[] {
  const known = catalogue.flatMap(selectorsOf);
  return Object.entries(labels).flatMap(([key, value]): Problem[] => {
    if (known.some(([name, wanted]) => name === key && wanted === value)) return [];
    const isKnownKey = known.some(([name]) => name === key);
    const isMeant = ([name, wanted]: [string, string]) =>
      name === key ? wanted !== "true" && isTypo(value, wanted) : !isKnownKey && value === wanted && isTypo(key, name);
    const addon = unselected.find(
      (each) => selectorsOf(each).some(isMeant) || (!isKnownKey && value === "true" && each.name === key),
    );
    if (!addon) return [];
    const selector = Object.entries(addon.selectedBy?.[0] ?? {}).map(([name, wanted]) => `${name}: "${wanted}"`);
    const instead = selector.length > 0 ? selector.join(" and ") : describeSetting(`addons.${addon.name}`, true);
    const hint = `write ${instead}; to keep the label without the add-on, set addons.${addon.name} to false`;
    return [{ path: pathOf(["labels", key]), value, message: `does not select the add-on ${addon.name}`, hint }];
  });
}

/**
 * Returns the misspelled labels that only cause a warning. `labelTypos` accepts them, for example because the add-on is
 * also enabled by its name. If the stack file disables the add-on, the label counts as intentional and is not returned.
 */
export function ineffectiveLabels(
  { labels, addons }: Pick<ClusterConfig, "labels" | "addons">,
  catalogue: readonly Addon[],
): Problem[] {
  const keysOf = (addon: Addon): string[] => selectorsOf(addon).map(([name]) => name);
  const known = catalogue.flatMap(keysOf);
  const declined = catalogue.filter(({ name }) => addons[name] === false).flatMap(keysOf);
  return Object.keys(labels).flatMap((key): Problem[] => {
    const meant = known.includes(key) ? undefined : known.find((name) => isTypo(key, name));
    if (!meant || declined.includes(meant)) return [];
    return [{ path: pathOf(["labels", key]), message: "selects no add-on", hint: `did you mean "${meant}"?` }];
  });
}

function selectorsOf({ selectedBy = [] }: Addon): [string, string][] {
  return selectedBy.flatMap((set) => Object.entries(set));
}

/**
 * Returns whether a word looks like a typo: it differs in case or separators, or, if it is longer, by one wrong letter
 * or two swapped letters.
 */
function isTypo(found: string, wanted: string): boolean {
  const [one = "", other = ""] = [found, wanted].map((word) => word.toLowerCase().replace(/[-_.]/g, ""));
  if (other.length < 5) return one === other;
  const isAnagram = [...one].sort().join("") === [...other].sort().join("");
  return distance(one, other) <= (isAnagram ? 2 : 1);
}
