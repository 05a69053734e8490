/** The version check. It is JavaScript without imports, because it must also run on the Node.js that it refuses. */

/** The oldest major version that runs Orrery. */
export const oldestNode = 26;

/**
 * Returns why a Node.js cannot run Orrery, with the way out. Its version is not enough, because distributions build it
 * without TypeScript.
 * @param {{ version: string, features: { typescript?: unknown } }} [node]
 * @returns {string | undefined}
 */
export function nodeProblem({ version, features } = process) {
  const found = version.slice(1);
  if (Number.parseInt(found, 10) < oldestNode) {
    return `Orrery needs Node.js ${oldestNode} or newer, and this is ${found}; install Node.js ${oldestNode} from nodejs.org`;
  }
  if (features.typescript) return undefined;
  return (
    `Orrery needs Node.js ${oldestNode} or newer with TypeScript enabled, and this is ${found} without TypeScript; ` +
    "remove --no-strip-types from NODE_OPTIONS, or install the official build from nodejs.org"
  );
}

/**
 * Ends the process with one error if this Node.js cannot run Orrery. The caller must load TypeScript with `import()`
 * afterwards, because a static import fails before any code runs.
 */
export function requireSupportedNode() {
  const problem = nodeProblem();
  if (!problem) return;
  console.error(`error: ${problem}`);
  process.exit(1);
}
