import { visit } from "yaml";
import { goText, kubernetesDocument } from "../config/go-yaml.ts";

/** Returns YAML for a program that reads its settings from a text. Each list is on one line. */
export function embeddedYaml(value: unknown): string {
  const document = kubernetesDocument(value);
  visit(document, {
    Seq: (_, list) => void Object.assign(list, { flow: true }),
    Scalar(_, scalar) {
      // Quote strings that begin like a number. Deployed settings have these quotes, so dropping them would cause a
      // diff.
      if (typeof scalar.value === "string" && /^[-+.\d]/.test(scalar.value)) scalar.type = "QUOTE_DOUBLE";
    },
  });
  return goText(document, { flowCollectionPadding: false });
}
