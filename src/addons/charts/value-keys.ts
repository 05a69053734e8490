import lists from "./value-keys.json" with { type: "json" };

/** Add-ons whose list is that of an earlier chart than their newest. Remove an entry when you update its list. */
export const listedVersions: Readonly<Record<string, string>> = { "external-secrets": "2.9.0", flux: "2.18.3" };

/** Returns undefined if they are not known. `npm run charts -- --write` updates the lists. */
export function valueKeysOf(entry: string): readonly string[] | undefined {
  return (lists as Record<string, string>)[entry]?.split(" ");
}
