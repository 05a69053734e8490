/** Lists the top-level keys that the values of each catalogue chart accept. */
import lists from "./value-keys.json" with { type: "json" };

/**
 * Add-ons whose keys were listed from an older chart than their newest, with that chart's version. Remove an entry when
 * you update its list.
 */
export const listedVersions: Readonly<Record<string, string>> = { "external-secrets": "2.9.0", flux: "2.18.3" };

/**
 * Returns the keys of an add-on's chart; undefined if they are not listed. `npm run charts -- --write` updates the
 * lists.
 */
export function valueKeysOf(entry: string): readonly string[] | undefined {
  return (lists as Record<string, string>)[entry]?.split(" ");
}
