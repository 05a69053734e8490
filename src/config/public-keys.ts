/** The setting `publicKey`, which has one or more age public keys. */
export type PublicKeys = string | readonly string[];

/** Returns each key once, sorted. It also accepts a result of {@link keysText}. */
export function keysIn(keys: PublicKeys = []): string[] {
  return [...new Set([keys].flat().flatMap((each) => each.split(",")))].sort();
}

/** Returns a text that is equal for the same keys. That of a single key is the key. */
export function keysText(keys: PublicKeys): string {
  return keysIn(keys).join(",");
}
