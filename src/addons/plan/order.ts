/** Names of the dependencies of each add-on, by its name. */
type Dependencies = ReadonlyMap<string, readonly string[]>;

/** Sorts add-ons after their dependencies, and by name otherwise, so that the order is deterministic. */
export function inOrder(dependencies: Dependencies): { names: string[] } | { cycle: string[] } {
  const names: string[] = [];
  const waiting = new Map([...dependencies].map(([name, before]) => [name, new Set(before)]));
  while (waiting.size > 0) {
    const next = [...waiting]
      .filter(([, before]) => before.size === 0)
      .map(([name]) => name)
      .sort()[0];
    if (next === undefined) return { cycle: findCycle(dependencies, names) };
    names.push(next);
    waiting.delete(next);
    for (const before of waiting.values()) before.delete(next);
  }
  return { names };
}

/** Returns the name of an add-on, and of all that it waits for. */
export function withDependencies(name: string, dependencies: Dependencies): Set<string> {
  const names = new Set([name]);
  for (const each of names) for (const other of dependencies.get(each) ?? []) names.add(other);
  return names;
}

/** Returns whether `other` is the add-on `name`, or is applied before it. */
export function waitsFor(name: string, other: string, addons: readonly { name: string; after: string[] }[]): boolean {
  return withDependencies(name, new Map(addons.map((addon) => [addon.name, addon.after]))).has(other);
}

/** Removes indirect dependencies: if c depends on b and b on a, then c does not need a. @param names in order */
export function withoutTransitive(dependencies: Dependencies, names: readonly string[]): Map<string, string[]> {
  const reached = new Map<string, Set<string>>();
  for (const name of names) {
    const before = dependencies.get(name) ?? [];
    reached.set(name, new Set(before.flatMap((other) => [other, ...(reached.get(other) ?? [])])));
  }
  return new Map(
    [...dependencies].map(([name, before]) => [
      name,
      before.filter((one) => !before.some((other) => reached.get(other)?.has(one))),
    ]),
  );
}

/** @param sorted all names that do not depend on a cycle */
function findCycle(dependencies: Dependencies, sorted: readonly string[]): string[] {
  const path: string[] = [];
  const firstOf = (names: Iterable<string>) => [...names].filter((name) => !sorted.includes(name)).sort()[0] as string;
  let name = firstOf(dependencies.keys());
  while (!path.includes(name)) {
    path.push(name);
    name = firstOf(dependencies.get(name) ?? []);
  }
  return [...path.slice(path.indexOf(name)), name];
}
