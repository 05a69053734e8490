/** Returns all texts, numbers and other plain values in a value, with their paths. */
export function leavesOf(value: unknown, path: PropertyKey[] = []): { leaf: unknown; path: PropertyKey[] }[] {
  if (typeof value !== "object" || value === null) return [{ leaf: value, path }];
  return Object.entries(value).flatMap(([key, inner]) =>
    leavesOf(inner, [...path, Array.isArray(value) ? Number(key) : key]),
  );
}
