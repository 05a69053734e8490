import { isAtLeast } from "./versions.js";

/** The oldest major version that runs Orrery. */
export const oldestNode = 26;

/**
 * Returns whether a Node.js can run Orrery. Its version is not enough, because distributions build it without TypeScript.
 * @param {{ version: string, features: { typescript?: unknown } }} [node]
 */
export function isSupportedNode({ version, features } = process) {
  return Boolean(features.typescript) && isAtLeast(version, `${oldestNode}.0.0`);
}

/**
 * Returns why a Node.js cannot run Orrery, with the way out.
 * @param {{ version: string, features: { typescript?: unknown } }} [node]
 */
export function nodeProblem(node = process) {
  if (isSupportedNode(node)) return undefined;
  return (
    `Orrery needs Node.js ${oldestNode} or newer with TypeScript enabled, and this is ${node.version.slice(1)}` +
    `${node.features.typescript ? "" : " without TypeScript"}; ` +
    "put `npx orrery exec` before the command, or install the newest Node.js from nodejs.org"
  );
}

/** @param {NodeJS.ProcessEnv} env */
export function hasProxy(env) {
  return Boolean(env.https_proxy || env.HTTPS_PROXY || env.http_proxy || env.HTTP_PROXY);
}

/**
 * Returns the environment without the option that would disable TypeScript in every Node.js.
 * @param {NodeJS.ProcessEnv} env
 * @returns {NodeJS.ProcessEnv}
 */
export function withTypeScript(env) {
  if (!env.NODE_OPTIONS) return env;
  return { ...env, NODE_OPTIONS: env.NODE_OPTIONS.replace(/(^|\s)--no-(experimental-)?strip-types(?!\S)/g, "") };
}
