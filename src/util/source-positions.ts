/**
 * Translates stack traces of the package's bundle. The bundle does not link its source map, because Pulumi reads stack
 * traces in every run, and would then parse the whole map each time.
 */
import { existsSync, readFileSync } from "node:fs";
import { SourceMap } from "node:module";
import { bundleFile } from "../setup/bundle.ts";

let map: SourceMap | undefined;

/** Rewrites the stack traces of an error and its causes to Orrery's source files and lines, and returns the error. */
export function withSourcePositions<T>(error: T): T {
  const errors = new Set<unknown>([error]);
  for (const each of errors) {
    if (!(each instanceof Error)) continue;
    if (each.stack?.includes(bundleFile)) Reflect.set(each, "stack", translated(each.stack));
    errors.add(each.cause);
  }
  return error;
}

function translated(trace: string): string {
  // Tools that shrink container images delete source maps.
  if (!existsSync(`${bundleFile}.map`)) return trace;
  const [start, ...rest] = trace.split(bundleFile);
  return start + rest.map((text) => text.replace(/^(?::(\d+):(\d+))?/, sourcePosition)).join("");
}

function sourcePosition(position: string, line?: string, column?: string): string {
  map ??= new SourceMap(JSON.parse(readFileSync(`${bundleFile}.map`, "utf8")));
  const entry = map.findEntry(Number(line) - 1, Number(column) - 1);
  // The bundler's own code has no entry, and gets that of an earlier line.
  if (!("originalSource" in entry) || entry.generatedLine !== Number(line) - 1) return bundleFile + position;
  return `orrery/${entry.originalSource}:${entry.originalLine + 1}:${entry.originalColumn + 1}`;
}
