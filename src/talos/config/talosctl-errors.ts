/** Translates the errors of `talosctl` for a patch or a configuration. */
import { type Document, isMap, isPair, isScalar, isSeq, LineCounter, type Node, type Pair, visit } from "yaml";
import { type Problem, pathOf } from "../../config/problems.ts";
import { redacted } from "../../config/secret-text.ts";
import { suggestion } from "../../config/suggest.ts";
import { parseAll } from "../../config/unique-keys.ts";
import { reasonOf } from "../../util/run-tool.ts";
import { machineKeysAt } from "./machine-keys.ts";

/** The path is empty if the message contains none. */
export type Refusal = Pick<Problem, "path" | "message" | "hint"> & {
  /** Path that the patch deletes although the configuration lacks it. */
  absent?: string;
};

/** Matches the error prefixes that only name the failed step of `talosctl` or one of its Go types. */
const preamble =
  /^error parsing config JSON patch: |^failed to generate config bundle: |error patching [a-z ]+: |(error decoding|merge field) .*?: |^v1alpha1\.Config[:;] |^\w+Config(\/\S+)?[:;] |ERROR: <input>:\d+:\d+: /g;

/** @param text of the patch that caused the error; line numbers refer to it */
export function refusalsIn(stderr: string, text: string): Refusal[] {
  const [, unknown] = stderr.match(/unknown keys found during decoding:\n([\s\S]*)/) ?? [];
  if (unknown !== undefined) return unknownKeys(parseAll(unknown)[0]?.toJS(), []);
  const [, absent] = stderr.match(/failed to delete path '(.*)': lookup failed/) ?? [];
  // Talos cannot encode the deletion that remains if no document matches it.
  if (absent !== undefined || (/^panic:/m.test(stderr) && text.includes("$patch: delete"))) {
    const what = absent === undefined ? "from a document that" : `${absent.replace(".[", "[")}, which`;
    const hint = "remove the deletion, or move it to the patches of the nodes that have the setting";
    return [{ path: "", message: `cannot delete ${what} is not in the configuration`, hint, absent }];
  }
  const places = [...stderr.matchAll(/(?:^ {2}|construct errors: |; )line (\d+): (.*?)(?=; line \d+: |$)/gm)];
  if (places.length > 0) {
    const values = valuesByLine(text);
    return places.map(([, line, message = ""]) => ({
      path: pathAt(values.get(Number(line)) ?? [], message),
      message: typeMessage(message),
    }));
  }
  return [
    {
      path: "",
      message: redacted(reasonOf(stderr.replace(/^(WARNING: |generating PKI).*\n/gm, "")).replace(preamble, "")),
    },
  ];
}

function unknownKeys(tree: unknown, path: string[]): Refusal[] {
  if (typeof tree !== "object" || tree === null) return [{ path: pathOf(path), message: "unknown key" }];
  const keys = machineKeysAt(path.join("."));
  return Object.entries(tree).flatMap(([key, inner]) => {
    const below = [...path, key];
    if ((path.length === 0 && !Array.isArray(inner)) || keys?.includes(key)) return unknownKeys(inner, below);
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
  if (/^(map\[|\*?(v1alpha1|k8s)\.|meta\.(Args|Unstructured))/.test(type)) return "must be keys and values";
  return types[type] ? `must be ${types[type]}` : redacted(message.replace(/`[^`]*` /, ""));
}

interface PlacedValue {
  node: Node;
  ancestors: readonly (Document | Node | Pair)[];
}

/** Returns the values of a text by the line in which they start, outer values first. */
function valuesByLine(text: string): Map<number, PlacedValue[]> {
  const lineCounter = new LineCounter();
  const values: PlacedValue[] = [];
  for (const document of parseAll(text, { lineCounter })) {
    visit(document, {
      Node(key, node, ancestors) {
        if (key !== "key" && node.range) values.push({ node, ancestors });
      },
    });
  }
  return Map.groupBy(values, ({ node }) => lineCounter.linePos(node.range?.[0] ?? 0).line);
}

/** Returns the path of the value in a line that a message such as `cannot unmarshal !!seq into string` refers to. */
function pathAt(values: readonly PlacedValue[], message: string): string {
  const isOfType: (node: unknown) => boolean = message.includes("!!seq")
    ? isSeq
    : message.includes("!!map")
      ? isMap
      : isScalar;
  const found = values.find(({ node }) => isOfType(node));
  return found ? pathOf(keysTo(found.node, found.ancestors)) : "";
}

function keysTo(node: Node, ancestors: readonly (Document | Node | Pair)[]): PropertyKey[] {
  return ancestors.flatMap((ancestor, index): PropertyKey[] => {
    if (isPair(ancestor)) return [String(isScalar(ancestor.key) ? ancestor.key.value : ancestor.key)];
    return isSeq(ancestor) ? [ancestor.items.indexOf(ancestors[index + 1] ?? node)] : [];
  });
}
