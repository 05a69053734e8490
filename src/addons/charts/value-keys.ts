/** Lists the top-level keys that the values of each catalogue chart accept. */
import lists from "./value-keys.json" with { type: "json" };

/**
 * Add-ons whose keys in value-keys.json come from an older chart than the catalogue's newest, with that older version.
 * Remove an add-on here when you update its keys.
 */
export const listedVersions: Readonly<Record<string, string>> = { "external-secrets": "2.9.0", flux: "2.18.3" };

/**
 * Returns the keys of an add-on's chart; undefined if they are not listed. `npm run charts -- --write` updates the
 * lists.
 */
export function valueKeysOf(entry: string): readonly string[] | undefined {
  return (lists as Record<string, string>)[entry]?.split(" ");
}
