import { sep } from "node:path";

/** True if Orrery runs as a dependency of a site, and false in its own repository. */
export const isInstalled: boolean = import.meta.dirname.includes(`${sep}node_modules${sep}`);

/**
 * Returns a command line of the fleet program as the user calls it: `npx orrery up luna` or `npm run fleet -- up luna`.
 * Only for messages: the result must not become part of a resource or of a generated file.
 */
export function orrery(words = "", env: NodeJS.ProcessEnv = process.env): string {
  const name = env.ORRERY_COMMAND || (isInstalled ? "npx orrery" : "npm run fleet --");
  return words === "" ? name : `${name} ${words}`;
}
