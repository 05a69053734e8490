import path from "node:path";
import { executable } from "./places.js";

/** Returns the command for npm: the npm that started this process, or the one on the PATH. */
export function npmCommand(env: NodeJS.ProcessEnv): { file: string; args: string[] } {
  const caller = env.npm_execpath;
  if (caller && /npm-cli\.c?js$/.test(path.basename(caller))) return { file: process.execPath, args: [caller] };
  return { file: process.platform === "win32" ? "npm.cmd" : executable("npm"), args: [] };
}
