import { Document, visit } from "yaml";

/** Returns YAML for a program that reads its settings from a text. Each list is on one line. */
export function embeddedYaml(value: unknown): string {
  // Programs in Go read YAML 1.1, where `No` is a boolean.
  const document = new Document(value, { aliasDuplicateObjects: false, compat: "yaml-1.1" });
  visit(document, {
    Seq: (_, list) => void Object.assign(list, { flow: true }),
    Scalar(_, scalar) {
      // They also know more forms of numbers than either version of YAML, such as `0X1F`.
      if (typeof scalar.value === "string" && /^[-+.\d]/.test(scalar.value)) scalar.type = "QUOTE_DOUBLE";
    },
  });
  return document.toString({ lineWidth: 0, flowCollectionPadding: false });
}
