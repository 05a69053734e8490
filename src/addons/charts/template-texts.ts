/**
 * Searches the templates of a chart for inputs other than its values: random data, the cluster's objects and APIs, and
 * the Helm revision.
 */
import { entriesIn } from "./archive.ts";

/** Texts by their path in the archive. */
export type Templates = ReadonlyMap<string, string>;

export function templatesIn(archive: Buffer): Templates {
  const entries = entriesIn(archive, /\/templates\/.|\/charts\/[^/]+\.tgz$/);
  return new Map(
    entries.flatMap(([path, content]): [string, string][] =>
      path.endsWith(".tgz") ? [...templatesIn(content)] : [[path, content.toString("utf8")]],
    ),
  );
}

function calls(texts: Iterable<string>, pattern: RegExp): boolean {
  return [...texts].some((text) => text.match(/\{\{(?!-? *\/\*)[\s\S]*?\}\}/g)?.some((action) => pattern.test(action)));
}

export function generatesValues(templates: Templates): boolean {
  return calls(templates.values(), /[^.$\w](rand[A-Z]\w+|gen[A-Z]\w+|uuidv4|now|htpasswd|bcrypt|shuffle|encryptAES)\b/);
}

export function usesLookup(templates: Templates): boolean {
  return calls(templates.values(), /\blookup\s/);
}

export function usesRevision(templates: Templates): boolean {
  return calls(templates.values(), /\.Release\.Revision/);
}

/**
 * Returns whether a Helm error can depend on the cluster's objects or APIs. Searches the templates that the error
 * names, and the templates that they include.
 */
export function dependenciesOf(
  error: string,
  templates: Templates,
): Record<"onObjects" | "onApis" | "onRevision", boolean> {
  const isOfRun = /execution error at|executing "|YAML parse error/.test(error);
  const texts = new Set(isOfRun ? [...templates].map(([path, text]) => partBefore(error, path, text)) : []);
  const definitions = [...templates.values()].flatMap((text) => text.split(/\{\{-?\s*define\s+/).slice(1));
  for (const text of texts) {
    for (const [, name = ""] of text.matchAll(/\b(?:include|template)\s+("[^"]+")/g)) {
      for (const definition of definitions) if (definition.startsWith(name)) texts.add(definition);
    }
  }
  return {
    onObjects: calls(texts, /\blookup\s/),
    onApis: calls(texts, /\.Capabilities\.APIVersions/),
    onRevision: calls(texts, /\.Release\.Revision/),
  };
}

/** Returns the part of a template that has run until an error; empty if the error does not name it. */
function partBefore(error: string, path: string, text: string): string {
  const [, ...places] = error.split(path.slice(path.lastIndexOf("/templates/")));
  if (places.length === 0) return "";
  const line = Math.max(...places.map((place) => Number(/^:(\d+)/.exec(place)?.[1] ?? 0)));
  return line === 0 ? text : `${text.split("\n", line).join("\n")}}}`;
}
