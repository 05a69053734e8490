/** Parses machine configurations, and finds the paths in which two of them differ. */
import { isDeepStrictEqual } from "node:util";
import { isObject } from "../../config/is-object.ts";
import { joinPath, pathOf } from "../../config/problems.ts";
import { withRecentResults } from "../../config/recent-results.ts";
import { documentContent } from "../../config/yaml-errors.ts";
import { folded } from "./forms/fold.ts";
import { parseConfiguration } from "./talos-yaml.ts";

type Documents = Record<string, unknown>[];

/**
 * Returns the documents of a machine configuration. The one without a kind is the main document. Callers share the
 * result and must not change it.
 */
export const documentsOf: (text: string) => Documents = withRecentResults(parseDocuments);

/** @throws Error without the text, which can contain secrets */
export function parseDocuments(text: string): Documents {
  return parseConfiguration(text).map(documentContent).filter(isObject);
}

const withOlderKeys = new WeakMap<Documents, Documents>();

/**
 * Like {@link documentsOf}, but moves settings from Talos 1.14's documents to their v1alpha1 keys in the main document.
 */
export function foldedDocumentsOf(text: string): Documents {
  const documents = documentsOf(text);
  const result = withOlderKeys.get(documents) ?? folded(documents);
  withOlderKeys.set(documents, result);
  return result;
}

/** Returns the sections of the main document, with the settings of the documents that replace its keys. */
export function mainDocumentOf(text: string): { machine?: object; cluster?: object } {
  return foldedDocumentsOf(text).find(({ kind }) => kind === undefined) ?? {};
}

/**
 * Returns the paths of all differences between two machine configurations, such as
 * `machine.sysctls["vm.max_map_count"]` and `VolumeConfig/EPHEMERAL.provisioning.maxSize`. Never returns values, which
 * can be secret.
 * @throws Error if one of them is not valid YAML
 */
export function changedPathsOf(before: string, after: string): string[] {
  return changesOf(before, after).map(({ name }) => name);
}

interface Difference {
  path: readonly PropertyKey[];
  before: unknown;
  after: unknown;
}

/** Like {@link changedPathsOf}, with the documents and values. They can be secret. */
export function changesOf(
  before: string,
  after: string,
): (Difference & { name: string; document: Documents[number] })[] {
  const [old, next] = [documentsByName(before), documentsByName(after)];
  return [...new Map([...old, ...next])].flatMap(([id, document]) =>
    differences(old.get(id), next.get(id), []).map((each) => {
      const path = pathOf(each.path);
      return { ...each, document, name: id === "" ? path : joinPath(id, path) };
    }),
  );
}

/**
 * Returns the paths of all differences between two values, including nested ones in objects and in lists of the same
 * length.
 */
export function changedPaths(before: unknown, after: unknown): string[] {
  return differences(before, after, []).map((each) => pathOf(each.path));
}

function differences(before: unknown, after: unknown, path: readonly PropertyKey[]): Difference[] {
  if (isDeepStrictEqual(before, after)) return [];
  if (Array.isArray(before) && Array.isArray(after) && before.length === after.length) {
    return before.flatMap((item, index) => differences(item, after[index], [...path, index]));
  }
  if (!isObject(before) || !isObject(after)) return [{ path, before, after }];
  const keys = new Set([...Object.keys(before), ...Object.keys(after)]);
  return [...keys].flatMap((key) => differences(before[key], after[key], [...path, key]));
}

function documentsByName(text: string): Map<string, Record<string, unknown>> {
  return new Map(
    documentsOf(text).map((document) => {
      const { kind, name } = document;
      return [kind === undefined ? "" : [kind, name].filter((part) => part !== undefined).join("/"), document];
    }),
  );
}
