/** An escaped character, or a text in single or double quotes. */
const quoted = /\\(.)|'([^']*)'|"((?:\\.|[^"\\])*)"/gs;
const word = new RegExp(`(?:${quoted.source}|[^\\s'"\\\\])+`, "gs");

/**
 * Converts `runtime.options` of `Pulumi.yaml` to arguments for Node.js and variables for the SDK.
 * @param {Record<string, unknown>} options
 * @returns {{ nodeArgs: string[], variables: NodeJS.ProcessEnv }}
 * @throws {Error} if an option is not valid
 */
export function runtimeOptions({ typescript = true, tsconfig = "", nodeargs = "" }) {
  if (typeof typescript !== "boolean") throw invalid("typescript", "must be true or false", typescript);
  if (typeof tsconfig !== "string") throw invalid("tsconfig", "must be a string", tsconfig);
  if (typeof nodeargs !== "string") throw invalid("nodeargs", "must be a string", nodeargs);
  if (nodeargs.replace(word, "").trim()) {
    throw invalid("nodeargs", "must close each quote, and must not end with a backslash", nodeargs);
  }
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
 * @param {string} key
 * @param {string} rule
 * @param {unknown} value
 */
function invalid(key, rule, value) {
  return new Error(`Pulumi.yaml: runtime.options.${key}: ${rule}, got ${JSON.stringify(value)}`);
}
