import { parseDocument } from "yaml";
import type { Values } from "./addon.ts";

/** Parses the chart values in a Go template, which has expressions where clusters differ. */
export function valuesInTemplate(text: string): Values {
  const yaml = text.replace(/^\{\{- \$.*-\}\}\n/gm, "").replaceAll('{{ "{{" }}', "{{");
  // An unquoted expression parses as a map with a map as its key, so the parser's warning about that is silenced.
  return (parseDocument(yaml, { logLevel: "error" }).toJS() as Values | null) ?? {};
}
