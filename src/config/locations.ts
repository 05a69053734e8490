/**
 * Writes and parses the `file:line:column` in messages. Pulumi's engine only passes a problem on as text, so JSON
 * output and CI annotations extract the location from that text.
 */
import { existsSync, realpathSync } from "node:fs";
import { isAbsolute, join, relative, sep } from "node:path";
import { hintedSite } from "./hint-context.ts";
import type { Position } from "./problem.ts";

/** A position whose file can be opened from the user's working directory. */
export type Location = Position;

export interface LocatedMessage extends Location {
  /** The rest of the line. */
  message: string;
}

/**
 * Returns the path of the site's folder as a prefix for file names. It is relative if the site is in or below the
 * working directory, and absolute otherwise.
 */
function prefix(): string {
  const { folder = "", cwd } = hintedSite() ?? {};
  const path = cwd === undefined ? folder : (pathBelow(cwd, folder) ?? folder);
  return path === "" || path.endsWith(sep) ? path : path + sep;
}

/** Returns the relative path of something in a folder; undefined if it is elsewhere. */
export function pathBelow(folder: string, path: string): string | undefined {
  const below = relative(folder, path);
  return below.split(sep)[0] === ".." || isAbsolute(below) ? undefined : below;
}

export function realPath(path: string): string {
  try {
    return realpathSync(path);
  } catch {
    return path;
  }
}

/** Returns the path of a site's file as the user can open it. */
export function pathInSite(file: string): string {
  return isAbsolute(file) ? file : prefix() + file;
}

export function locationOf({ file, line, column }: Position): Location {
  return { file: pathInSite(file), line, column };
}

export function locationText({ file, line, column }: Location): string {
  return `${file}:${line}:${column}`;
}

/** Replaces each location at the start of a line or after a label. @param replace gets the text after it too */
function replaceLocations(text: string, replace: (position: Position, message: string) => string): string {
  const folder = hintedSite()?.folder;
  if (folder === undefined || !/:\d+:\d+: /.test(text)) return text;
  const start = RegExp.escape(prefix());
  const pattern = new RegExp(`(?<=^ *|: )${start}([^\\s:][^:\\n]*):(\\d+):(\\d+): (.*)`, "gm");
  return text.replace(pattern, (whole, file: string, line: string, column: string, message: string) =>
    existsSync(join(folder, file)) ? replace({ file, line: Number(line), column: Number(column) }, message) : whole,
  );
}

/** Returns the lines of a text that have a location. */
export function locatedMessages(text: string): LocatedMessage[] {
  const found: LocatedMessage[] = [];
  replaceLocations(text, (position, message) => String(found.push({ ...locationOf(position), message })));
  return found;
}

/** Returns a text whose locations are relative to the site, for readers on other machines. */
export function withSiteLocations(text: string): string {
  return replaceLocations(text, (position, message) => `${locationText(position)}: ${message}`);
}

/** Returns a text that only names the stack file of each problem. */
function withoutLocations(text: string): string {
  return replaceLocations(text, ({ file }, message) =>
    /^Pulumi\.[^/]*$/.test(file) ? `${file}: ${message}` : message,
  );
}

/** Formats the result of a command. Messages have no locations, which are in the field `locations` next to them. */
export function resultJson(result: unknown): string {
  const separate = (_key: string, value: unknown): unknown => {
    if (typeof value === "string") return withoutLocations(value);
    const { message, error } = Object(value);
    const text = message ?? error;
    const locations = typeof text === "string" ? locatedMessages(text) : [];
    return locations.length > 0 ? { ...(value as object), locations } : value;
  };
  return JSON.stringify(result, separate, 2);
}
