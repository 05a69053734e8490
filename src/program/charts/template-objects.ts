import { parseAllDocuments } from "yaml";
import type { Objects } from "./delivered-addons.ts";

const standIn = "stand-in-of-the-cluster-name";

/** Template expressions of Sveltos and Argo CD whose values differ between clusters. */
const nameExpression = /\{\{ (\$name|\.Values\.name) \}\}/g;
const otherExpression = /\{\{ (?:\$\w+|\.Values\.\w+|index [$.][^}]+) \}\}/g;

/** The objects of each template as JSON. Most clusters have the same templates. */
const parsed = new Map<string, string>();

/**
 * Returns the objects that the templates in some ConfigMaps produce for a cluster. Only the cluster's name is filled
 * in; other expressions become "unknown".
 */
export function objectsInTemplates(configMaps: Objects, cluster: string): Objects {
  const texts = configMaps.flatMap(({ data }) => Object.values(data ?? {})).filter((each) => typeof each === "string");
  return texts.flatMap((text) => {
    const json = parsed.get(text) ?? parse(text);
    parsed.set(text, json);
    return JSON.parse(json.replaceAll(standIn, cluster));
  });
}

function parse(text: string): string {
  const yaml = text
    .replace(/^\{\{- \$.*-\}\}\n/gm, "")
    .replace(nameExpression, standIn)
    .replace(otherExpression, "unknown")
    .replaceAll('{{ "{{" }}', "{{");
  return JSON.stringify(parseAllDocuments(yaml, { logLevel: "silent" }).map((document) => document.toJS() ?? {}));
}
