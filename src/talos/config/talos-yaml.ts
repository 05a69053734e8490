/** Reads the YAML that Talos writes. */
import { type Document, visit } from "yaml";
import { parseAll } from "../../config/unique-keys.ts";

/**
 * Returns the documents of a configuration. Their errors do not contain the invalid line, which can contain a secret.
 * Talos writes a text such as the serial number `12E3456` without quotes, because it is too large for a number. The
 * YAML library reads it as infinity, so its text is restored.
 */
export function parseConfiguration(text: string, { merge = false } = {}): Document.Parsed[] {
  const documents = parseAll(text, { merge, prettyErrors: false });
  if (!/\de\+?\d/i.test(text)) return documents;
  for (const document of documents) {
    visit(document, {
      Scalar(_key, node) {
        if (node.value === Number.POSITIVE_INFINITY && /^\d/.test(node.source ?? "")) node.value = node.source;
      },
    });
  }
  return documents;
}
