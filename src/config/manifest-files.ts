/** Parses files with Kubernetes objects. */
import { type Document, visit } from "yaml";
import { type Manifest, manifest } from "./addons.ts";
import { isObject } from "./is-object.ts";
import { problemsOf } from "./issues.ts";
import type { Problem } from "./problems.ts";
import { readDocuments } from "./yaml-text.ts";

export interface ParsedManifests {
  objects?: Manifest[];
  problem?: Omit<Problem, "path">;
}

/** @param name of the file, for messages */
export function parseManifests(text: string, name: string): ParsedManifests {
  const { documents, invalid } = readDocuments(text);
  if (invalid) {
    const { path, message, allowed, line = 1, column = 1 } = invalid;
    const hint = text.includes("{{") ? "templates belong in a chart" : invalid.hint;
    return {
      problem: { message: `${name} in ${path}: ${message}`, allowed, hint, source: { file: name, line, column } },
    };
  }
  let objects: unknown[];
  try {
    objects = documents.flatMap((document) => itemsOf(withScalarsOfKubernetes(document).toJS()));
  } catch (error) {
    // The library stops at aliases that expand too far.
    return { problem: { message: `${name} cannot be read: ${(error as Error).message}` } };
  }
  if (objects.length === 0) return { problem: { message: `${name} contains no objects` } };
  for (const [index, object] of objects.entries()) {
    const [found] = problemsOf(manifest.safeParse(object).error?.issues ?? [], manifest, object);
    if (!found) continue;
    // The message has no value, because the file can contain secrets.
    const message = `${name}, object ${index + 1}: ${found.path ? `${found.path} ` : ""}${found.message}`;
    return { problem: { message, allowed: found.allowed } };
  }
  return { objects: objects as Manifest[] };
}

function itemsOf(content: unknown): unknown[] {
  if (isObject(content) && content.kind === "List" && Array.isArray(content.items)) return content.items;
  return content === null ? [] : [content];
}

/** `kubectl` reads YAML 1.1, where `0644` is octal, and `yes` and `off` are booleans. */
function withScalarsOfKubernetes(document: Document.Parsed): Document.Parsed {
  visit(document, {
    Scalar(key, node) {
      const source = node.source ?? "";
      if (key === "key" || node.type !== "PLAIN" || node.tag) return;
      if (/^0[0-7]+$/.test(source)) node.value = Number.parseInt(source, 8);
      else if (/^([Yy]|[Yy]es|YES|[Oo]n|ON)$/.test(source)) node.value = true;
      else if (/^([Nn]|[Nn]o|NO|[Oo]ff|OFF)$/.test(source)) node.value = false;
    },
  });
  return document;
}
