import type { Selector } from "./objects.ts";

/** Returns whether a selector matches some labels. An empty one matches everything, and a missing one nothing. */
export function selects(selector: Selector | undefined, labels: Record<string, string> = {}): boolean {
  if (!selector) return false;
  const { matchLabels = {}, matchExpressions = [] } = selector;
  return (
    Object.entries(matchLabels).every(([key, value]) => labels[key] === value) &&
    matchExpressions.every(({ key, operator, values }) => {
      const isFound = key in labels && (!values?.length || values.includes(labels[key] ?? ""));
      return isFound === (operator === "In" || operator === "Exists");
    })
  );
}
