import { LRUCache } from "lru-cache";

/**
 * Returns a parser that remembers its results for the texts that it has read last. Callers share a result, and must
 * not change it.
 * @param max number of texts
 */
export function withRecentResults<T>(parse: (text: string) => T, max = 50): (text: string) => T {
  const results = new LRUCache<string, T & {}>({
    max,
    // A result is many times as large as its text.
    maxSize: 16 * 2 ** 20,
    sizeCalculation: (_, text) => text.length + 1,
    memoMethod: (text) => parse(text) as T & {},
  });
  return (text) => results.memo(text);
}
