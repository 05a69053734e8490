/** Formats the files that an import writes. */
import { Document, isMap, isScalar, visit } from "yaml";
import { clusterKey } from "../../config/index.ts";
import type { Plain } from "../../machines/config/stack-patches.ts";

const aboutKept =
  " These nodes keep the configuration that they had. Remove a node, or the whole key, to give it Orrery's own\n" +
  " settings; `orrery preview` then shows the changes and the reboots.";

const format = { lineWidth: 0, flowCollectionPadding: false };

export function stackText(settings: Plain): string {
  const document = documentOf({ config: { [clusterKey]: settings } });
  const cluster = document.getIn(["config", clusterKey]);
  for (const { key } of isMap(cluster) ? cluster.items : []) {
    if (isScalar(key) && key.value === "kept") key.commentBefore = aboutKept;
  }
  return document.toString(format);
}

export function yamlText(content: Plain): string {
  return documentOf(content).toString(format);
}

function documentOf(content: Plain): Document {
  // Pulumi reads YAML 1.1, in which `on` and `0644` need quotes.
  const document = new Document(content, { aliasDuplicateObjects: false, compat: "yaml-1.1" });
  visit(document, {
    Seq(_key, list) {
      list.flow = list.items.every((item) => isScalar(item) && /^[\w.:/-]{1,40}$/.test(String(item.value)));
    },
  });
  return document;
}
