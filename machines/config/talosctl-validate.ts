/** Validates a configuration with `talosctl validate`, and translates its output. */
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  type Document,
  isMap,
  isPair,
  isScalar,
  isSeq,
  LineCounter,
  type Node,
  type Pair,
  parseAllDocuments,
  stringify,
  visit,
} from "yaml";
import { minorOf } from "../../config/compatibility.ts";
import { type Problem, pathOf } from "../../config/problems.ts";
import { redacted } from "../../config/secret-text.ts";
import { suggestion } from "../../config/suggest.ts";
import { talosctlPath } from "../tools/required-tools.ts";
import { reasonOf, toolEnvironment } from "../tools/run-tool.ts";
import { machineKeysAt } from "./machine-keys.ts";

/** The path is empty if the message contains none. */
export type Refusal = Pick<Problem, "path" | "message" | "hint">;

// Cached because several plans in one process validate the same configuration.
const known = new Map<string, Refusal[]>();

/** Returns why Talos rejects these documents; empty if `talosctl` is not installed, which `up` reports. */
export function refusalsOf(talos: string, documents: object[]): Refusal[] {
  const text = documents
    .map((document) => stringify(document, { lineWidth: 0, aliasDuplicateObjects: false }))
    .join("---\n");
  const key = `${talos}\n${text}`;
  const refusals = known.get(key) ?? validate(talos, text);
  known.set(key, refusals);
  return refusals;
}

function validate(talos: string, text: string): Refusal[] {
  const program = talosctlPath(talos);
  const folder = mkdtempSync(join(tmpdir(), "orrery-validate-"));
  try {
    const file = join(folder, "machine.yaml");
    writeFileSync(file, text, { mode: 0o600 });
    const { status, stderr, error } = spawnSync(program, ["validate", "--mode", "metal", "--config", file], options());
    if (status === 0 || error || (program === "talosctl" && !isSameMinor(talos))) return [];
    return translate(stderr, text);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function options() {
  return { encoding: "utf8", timeout: 10_000, env: toolEnvironment() } as const;
}

/** Returns whether the `talosctl` on the PATH has the same minor version; others support other keys. */
function isSameMinor(talos: string): boolean {
  const { stdout } = spawnSync("talosctl", ["version", "--client", "--short"], options());
  const [found = ""] = stdout?.match(/v\d+\.\d+\.\d+/) ?? [];
  return minorOf(found) === minorOf(talos);
}

function translate(stderr: string, text: string): Refusal[] {
  const [, unknown] = stderr.match(/unknown keys found during decoding:\n([\s\S]*)/) ?? [];
  if (unknown !== undefined) return unknownKeys(parseAllDocuments(unknown)[0]?.toJS(), []);
  const places = [...stderr.matchAll(/^ {2}line (\d+): (.*)$/gm)];
  if (places.length > 0) {
    return places.map(([, line, message = ""]) => ({
      path: pathAt(text, Number(line), message),
      message: typeMessage(message),
    }));
  }
  return [
    { path: "", message: redacted(reasonOf(stderr).replace(/^error decoding .*?: |ERROR: <input>:\d+:\d+: /g, "")) },
  ];
}

function unknownKeys(tree: unknown, path: string[]): Refusal[] {
  if (typeof tree !== "object" || tree === null) return [{ path: pathOf(path), message: "unknown key" }];
  const keys = machineKeysAt(path.join("."));
  return Object.entries(tree).flatMap(([key, inner]) => {
    const below = [...path, key];
    if (path.length === 0 || keys?.includes(key)) return unknownKeys(inner, below);
    const hint = suggestion(key, keys ?? []);
    return [{ path: pathOf(below), message: "unknown key", ...(hint ? { hint } : {}) }];
  });
}

const types: Record<string, string> = {
  bool: "true or false",
  string: "text",
  "time.Duration": 'a duration such as "30s"',
};

/**
 * Replaces messages such as `cannot unmarshal !!seq into map[string]string`, which contain Go types and possibly secret
 * values.
 */
function typeMessage(message: string): string {
  const [, type = ""] = message.match(/ into (\S+)$/) ?? [];
  if (/^\[\]|List$/.test(type)) return "must be a list";
  if (/^u?int\d*$/.test(type)) return "must be a whole number";
  if (type.startsWith("map[") || /^\*?v1alpha1\./.test(type)) return "must be keys and values";
  return types[type] ? `must be ${types[type]}` : redacted(message.replace(/`[^`]*` /, ""));
}

/** Returns the path of the value for a message such as `cannot unmarshal !!seq into string`. */
function pathAt(text: string, line: number, message: string): string {
  const isOfType: (node: unknown) => boolean = message.includes("!!seq")
    ? isSeq
    : message.includes("!!map")
      ? isMap
      : isScalar;
  const lineCounter = new LineCounter();
  let found = "";
  for (const document of parseAllDocuments(text, { lineCounter }) as Document.Parsed[]) {
    visit(document, {
      Node(key, node, ancestors) {
        if (key === "key" || !isOfType(node) || !node.range) return undefined;
        if (lineCounter.linePos(node.range[0]).line !== line) return undefined;
        found = pathOf(keysTo(node, ancestors));
        return visit.BREAK;
      },
    });
  }
  return found;
}

function keysTo(node: Node, ancestors: readonly (Document | Node | Pair)[]): PropertyKey[] {
  return ancestors.flatMap((ancestor, index): PropertyKey[] => {
    if (isPair(ancestor)) return [String(isScalar(ancestor.key) ? ancestor.key.value : ancestor.key)];
    return isSeq(ancestor) ? [ancestor.items.indexOf(ancestors[index + 1] ?? node)] : [];
  });
}
