/** Reads patches that a stack file names as files or contains as text, so that all later checks see their documents. */
import { type Document, isPair, isScalar, visit } from "yaml";
import { isObject } from "./is-object.ts";
import { type Problem, pathOf, problemIf } from "./problems.ts";
import { sitePath } from "./site-files.ts";
import { readDocuments } from "./yaml-text.ts";

/** Largest patch in bytes. A manifest with all of Argo CD has about 1.5 MiB. */
export const largestPatch = 2 * 1024 * 1024;

export const tooLarge = "is larger than 2 MiB";

/** Reads a file by its path relative to the stack file. */
export type PatchReader = (name: string) => { text?: string; problem?: string };

type Plain = Record<string, unknown>;

interface Read {
  documents?: unknown[];
  problem?: Omit<Problem, "path">;
}

/**
 * Returns the value of `orrery:cluster` with the documents of each patch in its place. An invalid patch becomes an empty
 * one, so that those after it keep their indexes.
 */
export function withPatchesRead(cluster: unknown, read: PatchReader): { value: unknown; problems: Problem[] } {
  const value = structuredClone(cluster);
  const problems: Problem[] = [];
  for (const { parent, path } of patchLists(value)) {
    const key = String(path.at(-1));
    parent[key] = (parent[key] as unknown[]).map((entry, index) => {
      const { documents = [], problem } = readEntry(entry, read);
      if (problem) problems.push({ path: pathOf([...path, index]), ...problem });
      return documents.length > 1 ? documents : (documents[0] ?? {});
    });
  }
  return { value, problems };
}

/** Returns a warning for each patch without settings, such as a file that only has comments. */
export function emptyPatches(cluster: unknown): Problem[] {
  return patchLists(cluster).flatMap(({ parent, path }) =>
    (parent[String(path.at(-1))] as unknown[]).flatMap((entry, index) =>
      problemIf(
        [entry].flat().every((document) => Object.keys(document as Plain).length === 0),
        {
          path: pathOf([...path, index]),
          message: "is empty and has no effect",
          hint: "add settings to the patch or its file, or remove it from the list",
        },
      ),
    ),
  );
}

function patchLists(cluster: unknown): { parent: Plain; path: PropertyKey[] }[] {
  if (!isObject(cluster)) return [];
  const below = (value: unknown, path: PropertyKey[]): [unknown, PropertyKey[]][] =>
    typeof value === "object" && value !== null
      ? Object.entries(value).map(([key, inner]) => [inner, [...path, Array.isArray(value) ? Number(key) : key]])
      : [];
  const parents: [unknown, PropertyKey[]][] = [
    ...["machine", "nodes", "controlPlanes"].map((key): [unknown, PropertyKey[]] => [cluster[key], [key]]),
    ...["workers", "overrides", "metal"].flatMap((key) => below(cluster[key], [key])),
    ...below(isObject(cluster.kept) && cluster.kept.nodes, ["kept", "nodes"]),
    ...below(isObject(cluster.downstream) && cluster.downstream.clusters, ["downstream", "clusters"]).flatMap(
      ([each, path]): [unknown, PropertyKey[]][] => [
        [each, path],
        [isObject(each) && each.controlPlanes, [...path, "controlPlanes"]],
        ...below(isObject(each) && each.workers, [...path, "workers"]),
      ],
    ),
  ];
  return parents.flatMap(([parent, path]) =>
    ["patches", "controlPlanePatches", "workerPatches"].flatMap((key) =>
      isObject(parent) && Array.isArray(parent[key]) ? { parent, path: [...path, key] } : [],
    ),
  );
}

const forms = 'keys and values, YAML as text, or a file such as "@patches/kubelet.yaml"';

function readEntry(entry: unknown, read: PatchReader): Read {
  if (isObject(entry) && Object.keys(entry).join() === "file") return readFile(entry.file, read);
  // Like `talosctl`, which treats a single word as the name of a file.
  if (typeof entry === "string" && /^(@|[^\s{[]\S*$)/.test(entry))
    return readFile(entry.replace(/^@/, "").trim(), read);
  if (Buffer.byteLength(typeof entry === "string" ? entry : (JSON.stringify(entry) ?? "")) > largestPatch) {
    return { problem: { message: tooLarge, hint: "load large manifests with cluster.extraManifests" } };
  }
  return typeof entry === "string" ? parsePatch(entry) : documentsIn([entry], "");
}

function readFile(name: unknown, read: PatchReader): Read {
  const { path, problem: refused } = sitePath(name);
  if (refused) return { problem: refused };
  const { text, problem } = read(path);
  return text === undefined ? { problem: { message: `${path} ${problem}` } } : parsePatch(text, path);
}

function parsePatch(text: string, file?: string): Read {
  const source = file === undefined ? "" : `${file} `;
  const { documents: parsed, invalid: first } = readDocuments(text);
  if (first) {
    const hint = /\{[{%]/.test(text) ? "Orrery does not render templates; write the values themselves" : first.hint;
    const { path, message, allowed, line = 1, column = 1 } = first;
    const inFile = file === undefined ? {} : { source: { file, line, column } };
    return { problem: { message: `${source}${source && "in "}${path}: ${message}`, allowed, hint, ...inFile } };
  }
  try {
    const contents = parsed.map((document) => withNumbersOfTalos(withPlainDirectives(document)).toJS());
    return documentsIn(
      contents.filter((content) => content !== null),
      source,
    );
  } catch (error) {
    // The library stops at aliases that expand too far.
    return { problem: { message: `${source}cannot be read: ${(error as Error).message}` } };
  }
}

/** Flattens lists into documents. A list can also be a JSON patch, whose operations a later check refuses. */
function documentsIn(contents: unknown[], source: string): Read {
  const documents = contents.flat();
  if (documents.every(isObject)) return { documents };
  return { problem: { message: `${source}is not a patch`, allowed: source ? "keys and values" : forms } };
}

/** Reads the key `$$patch` as `$patch`. Files for talhelper double the sign, because it replaces variables first. */
function withPlainDirectives(document: Document.Parsed): Document.Parsed {
  visit(document, {
    Pair(_index, { key }) {
      if (isScalar(key) && key.value === "$$patch") key.value = "$patch";
    },
  });
  return document;
}

const textMaps = /^(sysctls|sysfs|env|variables|extraArgs|nodeLabels|nodeAnnotations|nodeTaints)$/;

/** Reads numbers as Talos does: `0644` is octal, `9_000` is a number, and in a map of texts `1.30` keeps its zero. */
function withNumbersOfTalos(document: Document.Parsed): Document.Parsed {
  visit(document, {
    Pair(_index, { key, value }, ancestors) {
      if (!isScalar(value)) return;
      const parent = ancestors.at(-2);
      const source = value.source ?? "";
      const isGrouped = value.type === "PLAIN" && !value.tag && /^[1-9]\d*(_\d+)+$/.test(source);
      if (!isGrouped && (typeof value.value !== "number" || source === String(value.value))) return;
      if (isPair(parent) && textMaps.test(String(parent.key))) value.value = source;
      else if (isGrouped) value.value = Number(source.replaceAll("_", ""));
      else if (String(key) === "permissions" && /^0[0-7]+$/.test(source)) value.value = Number.parseInt(source, 8);
    },
  });
  return document;
}
