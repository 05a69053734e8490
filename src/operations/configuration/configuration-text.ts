import { goText, kubernetesDocument } from "../../config/go-yaml.ts";

/**
 * Serializes the documents of a machine configuration. Talos reads `on` and `no` as booleans unless they have quotes.
 */
export function configurationText(documents: readonly object[]): string {
  return documents.map((each) => goText(kubernetesDocument(each))).join("---\n");
}
