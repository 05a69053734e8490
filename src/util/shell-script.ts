/** Shell scripts that run in pods. They are `.sh` files, so that ShellCheck can check them. */
import { readFileSync } from "node:fs";

/**
 * Returns the text of a script for `sh -c`. Comment lines and empty lines are left out, so that editing them restarts
 * no pod. Pass values as variables or arguments.
 */
export function shellScript(file: URL): string {
  return readFileSync(file, "utf8").replace(/^ *(#.*)?\n/gm, "");
}
