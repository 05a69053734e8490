/** Reads objects from manifests. */
import { parseAllDocuments, type Tags } from "yaml";
import { type Bag, isBag } from "../../../src/addons/charts/chart-files.ts";

/**
 * Parses manifests as Kubernetes' tools do: as YAML 1.1, where `yes` is true and `0644` is octal, but without
 * timestamps and sexagesimal numbers, which Go's parser treats as text. Returns the items of lists as separate objects.
 */
export function readManifests(text: string): { objects: Bag[]; problems: string[] } {
  const objects: Bag[] = [];
  const problems: string[] = [];
  const documents = parseAllDocuments(text, {
    version: "1.1",
    logLevel: "error",
    customTags: (tags) =>
      tags
        .filter((tag) => typeof tag === "string" || (tag.format !== "TIME" && !tag.tag.endsWith(":timestamp")))
        .map(requiringDigit),
  });
  for (const document of documents) {
    const [error] = document.errors;
    if (error) problems.push(`a manifest is not valid YAML: ${error.message.split("\n")[0]}`);
    const content: unknown = error ? undefined : document.toJS();
    if (isBag(content)) objects.push(...itemsOf(content));
  }
  return { objects, problems };
}

/** A float needs a digit before its exponent. Otherwise the parser would read `e1000` and `.` as NaN. */
function requiringDigit(tag: Tags[number]): Tags[number] {
  if (typeof tag === "string" || tag.collection || !tag.test || !tag.tag.endsWith(":float")) return tag;
  return { ...tag, test: new RegExp(`(?![-+]?[._]*(?:[eE]|$))${tag.test.source}`) };
}

function itemsOf(object: Bag): Bag[] {
  const isList = typeof object.kind === "string" && object.kind.endsWith("List") && Array.isArray(object.items);
  return isList ? (object.items as unknown[]).filter(isBag).flatMap(itemsOf) : [object];
}
