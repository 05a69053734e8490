/** Formats the files that an import writes. */
import { type Document, isMap, isScalar, visit } from "yaml";
import { kubernetesDocument } from "../../../config/go-yaml.ts";
import { clusterKey } from "../../../config/index.ts";
import { formatWithQuotes } from "../../../config/stack-yaml.ts";
import type { Plain } from "../../../talos/config/patches/stack-patches.ts";

const aboutKept =
  " These nodes keep the configuration that they had. Remove a node, or the whole key, to give it Orrery's own\n" +
  " settings; `orrery preview` then shows the changes and the reboots.";

/** A block that starts with white space needs an indicator of its indentation, on which the libraries disagree. */
function format(document: Document): string {
  return formatWithQuotes(document, (text) => /^\s/.test(text), { flowCollectionPadding: false });
}

export function stackText(settings: Plain): string {
  const document = documentOf({ config: { [clusterKey]: settings } });
  const cluster = document.getIn(["config", clusterKey]);
  for (const { key } of isMap(cluster) ? cluster.items : []) {
    if (isScalar(key) && key.value === "kept") key.commentBefore = aboutKept;
  }
  return format(document);
}

export function yamlText(content: Plain): string {
  return format(documentOf(content));
}

function documentOf(content: Plain): Document {
  // Pulumi reads YAML 1.1, in which `on` and `0644` need quotes.
  const document = kubernetesDocument(content);
  visit(document, {
    Seq(_key, list) {
      list.flow = list.items.every((item) => isScalar(item) && /^[\w.:/-]{1,40}$/.test(String(item.value)));
    },
  });
  return document;
}
