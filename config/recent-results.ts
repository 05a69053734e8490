/**
 * Returns a parser that remembers its results for the 50 texts that it has read last. Callers share a result, and must
 * not change it.
 */
export function withRecentResults<T>(parse: (text: string) => T): (text: string) => T {
  const results = new Map<string, T>();
  return (text) => {
    const result = results.get(text) ?? parse(text);
    results.delete(text);
    results.set(text, result);
    const [oldest = ""] = results.keys();
    if (results.size > 50) results.delete(oldest);
    return result;
  };
}
