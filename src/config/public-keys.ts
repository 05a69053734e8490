/** The setting `publicKey`, which has one or more age public keys. */
export type PublicKeys = string | readonly string[];

/** Returns each key once, sorted. It also accepts a result of {@link keysText}. */
export function keysIn(keys: PublicKeys = []): string[] {
  return [...new Set([keys].flat().flatMap((each) => each.split(",")))].sort();
}

/** Returns the sorted keys as comma-separated text, so that equal sets of keys have the same text. */
export function keysText(keys: PublicKeys): string {
  return keysIn(keys).join(",");
}
