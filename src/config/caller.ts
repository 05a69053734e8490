import { isAbsolute } from "node:path";
import { fileURLToPath } from "node:url";
import { pathBelow, realPath } from "./locations.ts";
import type { Position } from "./problem.ts";

/**
 * Returns the file and line from which the user's program has called the constructor `called`, which must still be
 * running. It parses the text of a stack trace, because Pulumi applies source maps to that text.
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
