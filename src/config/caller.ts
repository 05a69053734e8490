import { isAbsolute } from "node:path";
import { fileURLToPath } from "node:url";
import { pathBelow, realPath } from "./locations.ts";
import type { Position } from "./problem.ts";

/**
 * Returns where the user's program calls a running constructor. It reads the text of a stack trace, to which Pulumi applies
 * source maps.
 * @param folder of the site. The path of a file outside of it is absolute
 */
export function callerOf(called: abstract new (...args: never) => unknown, folder: string): Position | undefined {
  const trace = { stack: "" };
  Error.captureStackTrace(trace, called);
  const [, place = "", line, column] =
    /^\s+at (?:async )?(?:.*? \()??(file:.+|\/.+):(\d+):(\d+)\)?$/m.exec(trace.stack) ?? [];
  const path = place.startsWith("file:") ? fileURLToPath(place) : place;
  if (!isAbsolute(path)) return undefined;
  const file = pathBelow(folder, path) ?? pathBelow(realPath(folder), path) ?? path;
  return { file, line: Number(line), column: Number(column) };
}
