/**
 * Writes YAML that Go programs such as Talos read without changing the type of a string. Go's libraries read more
 * unquoted values as numbers and dates than either YAML version does. Only these strings are quoted, because any other
 * change to the output can replace machines or restart pods.
 * Source: go.yaml.in/yaml, v2.4.4 and v4.0.0-rc.6: `resolve`.
 */
import { Document, type Scalar, type ToStringOptions, visit } from "yaml";

/** Characters that the library writes as they are, but that Go rejects or reads as line breaks. */
const needsEscape = /[\x7f-\x9f\u2028\u2029\ufeff\ufffe\uffff]/g;

const date = /^\d{4}-\d\d?-\d\d?($|[Tt]\d\d?:\d\d?:\d\d?([.,]\d+)?(Z|[-+]\d\d:\d\d)$| +\d\d?:\d\d?:\d\d?([.,]\d+)?$)/;
const number = /^[-+]?(0x[\da-f]+|0o[0-7]+|0b[-+]?[01]+|(\.\d+|\d+(\.\d*)?)(e[-+]?\d+)?)$/i;

/**
 * Matches strings that cannot be block scalars: Go rejects a block whose first non-empty line starts with a tab, and
 * drops the spaces of a block that only has white space.
 */
const awkwardBlock = /^(?=[\s\S]*\n)(\n*\t|\s*$)/;

/** Returns whether Go reads an unquoted text as a date, a number or a merge key. */
export function isOtherTypeInGo(text: string): boolean {
  return text === "<<" || date.test(text) || (/^[-+.\d]/.test(text) && number.test(text.replaceAll("_", "")));
}

function needsQuotes(text: string): boolean {
  return isOtherTypeInGo(text) || text.search(needsEscape) >= 0 || awkwardBlock.test(text);
}

/** Formats a document. A value that was parsed and not changed keeps its style, and so its type. */
export function goText(document: Document, options: ToStringOptions = {}): string {
  const quote = (_key: unknown, node: Scalar): void => {
    if (typeof node.value === "string" && node.value !== node.source && needsQuotes(node.value)) {
      node.type = "QUOTE_DOUBLE";
    }
  };
  visit(document, { Scalar: quote });
  return withEscapes(document.toString({ ...options, lineWidth: 0 }));
}

/** Escapes the characters of {@link needsEscape}, which must only occur in double quotes. */
function withEscapes(yaml: string): string {
  return yaml.replace(needsEscape, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`);
}

/** Returns YAML for Talos, which only reads `yes` and `on` as booleans where it expects one. */
export function talosYaml(value: unknown, options: { aliasDuplicateObjects?: boolean } = {}): string {
  return goText(new Document(value, options));
}

/** Returns a document for {@link goText} that Kubernetes and Helm can read too. For them, `No` is a boolean. */
export function kubernetesDocument(value: unknown): Document {
  return new Document(value, { aliasDuplicateObjects: false, compat: "yaml-1.1" });
}
