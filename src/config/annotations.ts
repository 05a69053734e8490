/**
 * Shows problems next to their lines on GitHub Actions. The runner also reads its commands from standard error, and after
 * the indentation that Pulumi adds. Source: github.com/actions/runner: src/Runner.Common/ActionCommand.cs.
 */

import { resolve } from "node:path";
import { hintedSite } from "./hint-context.ts";
import { type LocatedMessage, locatedMessages, pathBelow, realPath } from "./locations.ts";
import { located, type Problem } from "./problems.ts";

type Level = "error" | "warning";

/** The annotations that were already written. The preview of `up` and the update can find the same problem. */
const written = new Set<string>();

export function annotateProblems(level: Level, problems: readonly Problem[]): void {
  for (const { location, message } of problems.map(located)) annotate(level, { ...location, message });
}

/** Annotates one problem, with or without a location. */
function annotate(level: Level, { message, ...location }: Partial<LocatedMessage> & { message: string }): void {
  const workspace = process.env.GITHUB_WORKSPACE;
  if (process.env.GITHUB_ACTIONS !== "true" || !workspace) return;
  const { file, line, column } = location;
  const path = file && pathBelow(realPath(workspace), realPath(resolve(hintedSite()?.cwd ?? "", file)));
  const place = path ? `file=${escaped(path, /[%\r\n:,]/g)},line=${line},col=${column},` : "";
  const text = file && !path ? `${file}:${line}:${column}: ${message}` : message;
  const command = `::${level} ${place}title=Orrery::${escaped(text, /[%\r\n]/g)}\n`;
  if (!written.has(workspace + command)) process.stderr.write(command);
  written.add(workspace + command);
}

/** Annotates the lines of an error that have a location. */
export function annotateErrorsIn(text: string): void {
  for (const found of locatedMessages(text)) annotate("error", found);
}

/** Returns the line that shows an error in the log, and on the page of the run. */
export function errorCommand(message: string): string {
  return `::error title=Orrery::${escaped(message, /[%\r\n]/g)}\n`;
}

function escaped(text: string, special: RegExp): string {
  return text.replace(special, encodeURIComponent);
}
