import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import path from "node:path";

const file = "Pulumi.yaml";

/** An escaped character, or a text in single or double quotes. */
const quoted = /\\(.)|'([^']*)'|"((?:\\.|[^"\\])*)"/gs;
const word = new RegExp(`(?:${quoted.source}|[^\\s'"\\\\])+`, "gs");

/**
 * Returns the mistakes in `runtime.options` of `Pulumi.yaml`, with their positions.
 * @param {Record<string, unknown>} options
 * @param {string} folder of the project
 */
export function runtimeProblems({ typescript = true, tsconfig = "", nodeargs = "" }, folder) {
  const isOpen = typeof nodeargs === "string" && nodeargs.replace(word, "").trim() !== "";
  /** @type {[isWrong: boolean, key: string, value: unknown, rule: string][]} */
  const rules = [
    [typeof typescript !== "boolean", "typescript", typescript, "must be true or false"],
    [typeof tsconfig !== "string", "tsconfig", tsconfig, "must be a string"],
    [typeof nodeargs !== "string", "nodeargs", nodeargs, "must be a string"],
    [isOpen, "nodeargs", nodeargs, "must close each quote, and must not end with a backslash"],
  ];
  return rules
    .filter(([isWrong]) => isWrong)
    .map(([, key, value, rule]) => ({
      ...positionOf(key, folder),
      message: `runtime.options.${key}: ${rule}, got ${JSON.stringify(value)}`,
    }));
}

/**
 * Converts valid `runtime.options` of `Pulumi.yaml` to arguments for Node.js and variables for the SDK.
 * @param {{ typescript?: boolean, tsconfig?: string, nodeargs?: string }} options
 * @returns {{ nodeArgs: string[], variables: NodeJS.ProcessEnv }}
 */
export function runtimeOptions({ typescript = true, tsconfig = "", nodeargs = "" }) {
  return {
    nodeArgs: (nodeargs.match(word) ?? []).map(unquote),
    variables: {
      ...(typescript && { PULUMI_NODEJS_TYPESCRIPT: "true" }),
      ...(tsconfig && { PULUMI_NODEJS_TSCONFIG_PATH: tsconfig }),
    },
  };
}

/** @param {string} text */
function unquote(text) {
  return text.replace(quoted, (_, escaped, single, double) => escaped ?? single ?? double.replace(/\\(.)/gs, "$1"));
}

/**
 * The user's Node.js may be too old for `src/config/positions.ts`. The parser is loaded on demand, because every run starts this host.
 * @param {string} key
 * @param {string} folder
 */
function positionOf(key, folder) {
  /** @type {typeof import("yaml")} */
  const { isNode, LineCounter, parseDocument } = createRequire(import.meta.url)("yaml");
  const lineCounter = new LineCounter();
  try {
    const text = new TextDecoder().decode(readFileSync(path.join(folder, file)));
    const node = parseDocument(text, { lineCounter }).getIn(["runtime", "options", key], true);
    const { line, col } = lineCounter.linePos((isNode(node) && node.range?.[0]) || 0);
    return { file, line, column: col };
  } catch {
    // Pulumi also accepts other names for the file.
    return { file, line: 1, column: 1 };
  }
}
