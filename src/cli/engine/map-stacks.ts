import { Readable } from "node:stream";

/** Number of stacks that are read at the same time. */
const parallel = 4;

/** Reads several stacks in parallel, and returns the results by their names. */
export async function mapStacks<T>(names: string[], read: (name: string) => Promise<T>): Promise<Record<string, T>> {
  const entries = Readable.from(names).map(async (name: string) => [name, await read(name)], { concurrency: parallel });
  return Object.fromEntries(await entries.toArray());
}
