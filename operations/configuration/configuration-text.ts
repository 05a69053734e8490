import { stringify } from "yaml";

/**
 * Serializes the documents of a machine configuration. Talos reads `on` and `no` as booleans unless they have quotes.
 */
export function configurationText(documents: readonly object[]): string {
  return documents.map((each) => stringify(each, { lineWidth: 0, compat: "yaml-1.1" })).join("---\n");
}
