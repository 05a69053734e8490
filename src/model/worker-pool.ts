/**
 * Maps items with at most `limit` calls in progress, and returns the results in the order of the items. An item is
 * only taken from `items` when a worker is free. The first error rejects the result, but does not stop the other workers.
 */
export async function mapConcurrently<Item, Result>(
  items: Iterable<Item>,
  limit: number,
  map: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  const queue = items[Symbol.iterator]();
  const results: Result[] = [];
  let taken = 0;
  const worker = async (): Promise<void> => {
    for (let item = queue.next(); !item.done; item = queue.next()) {
      const index = taken++;
      results[index] = await map(item.value);
    }
  };
  await Promise.all(Array.from({ length: limit }, worker));
  return results;
}
