/** Edits the user's kubeconfig or talosconfig, and keeps its comments and all other entries. */

import { existsSync, lstatSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { type Document, isMap, parseDocument } from "yaml";
import { readText } from "../../config/text-file.ts";
import { documentContent } from "../../config/yaml-errors.ts";
import { messageOf } from "../../model/message.ts";
import { writeAtomically } from "../../util/write-atomically.ts";
import { UsageError } from "../command-line/arguments.ts";

export interface Merged {
  context: string;
  /** `conflict`: the name belongs to another cluster, whose entry was kept. */
  result: "added" | "updated" | "unchanged" | "replaced" | "conflict";
}

/** Returns whether a path is a regular file, a link to one, or free. Writing would replace `/dev/null` or a pipe. */
export function canBeConfig(path: string): boolean {
  return existsSync(path) ? statSync(path).isFile() : !lstatSync(path, { throwIfNoEntry: false });
}

function requireRegular(path: string): void {
  if (canBeConfig(path)) return;
  throw new UsageError(`cannot write ${path}: it is not a regular file; name one in KUBECONFIG or TALOSCONFIG`);
}

/** @throws UsageError if the file is not a YAML mapping. The message contains no part of the file, which has keys. */
export function readConfig(path: string): Document {
  requireRegular(path);
  const document = parseDocument(existsSync(path) ? readText(path) : "");
  try {
    if (documentContent(document) === null || isMap(document.contents)) return document;
    throw new Error("expected keys and values");
  } catch (error) {
    throw new UsageError(`cannot read ${path}: ${messageOf(error)}; repair the file, or move it away`);
  }
}

/** Applies `merge` to a file, which only its owner can read afterwards. A file that loses an entry is copied first. */
export function editConfig(path: string, merge: (document: Document) => Merged[]) {
  requireRegular(path);
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  // kubectl uses the same lock.
  const lock = `${path}.lock`;
  try {
    writeFileSync(lock, "", { flag: "wx", mode: 0o600 });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EEXIST") throw error;
    throw new Error(`cannot change ${path}: another program is writing it; if none is running, delete ${lock}`);
  }
  try {
    const document = readConfig(path);
    if (!isMap(document.contents)) document.contents = document.createNode({});
    const contexts = merge(document);
    const has = (...results: string[]) => contexts.some(({ result }) => results.includes(result));
    const backup = has("replaced") ? `${path}.${Date.now()}.backup` : undefined;
    if (backup) writeFileSync(backup, readFileSync(path), { flag: "wx", mode: 0o600 });
    if (has("added", "updated", "replaced")) writeAtomically(path, document.toString({ lineWidth: 0 }), 0o600);
    return { path, contexts, ...(backup ? { backup } : {}) };
  } finally {
    rmSync(lock, { force: true });
  }
}
