/**
 * Returns a parser that remembers its results for the texts that it has read last. Callers share a result, and must
 * not change it.
 * @param count number of texts
 */
export function withRecentResults<T>(parse: (text: string) => T, count = 50): (text: string) => T {
  const results = new Map<string, T>();
  return (text) => {
    const result = results.get(text) ?? parse(text);
    results.delete(text);
    results.set(text, result);
    const [oldest = ""] = results.keys();
    if (results.size > count) results.delete(oldest);
    return result;
  };
}
