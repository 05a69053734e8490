/** Evaluates custom managers. Source: renovatebot/renovate 44, lib/modules/manager/custom. */
import type { Chart } from "../../src/addons/addon.ts";

export interface Manager {
  customType: string;
  managerFilePatterns: string[];
  matchStrings: string[];
  matchStringsStrategy?: string;
  [template: `${string}Template`]: string | undefined;
}

export interface Dependency {
  /** Data source, registry and package. */
  source: string;
  version: string;
  type: string;
  /** Position of the version in its file. */
  offset?: number;
}

type Fields = Record<string, string | undefined>;

export function looksAt({ managerFilePatterns }: Manager, file: string): boolean {
  return managerFilePatterns.some((pattern) => new RegExp(pattern.slice(1, -1)).test(file));
}

export function regexDependencies(manager: Manager, content: string): Dependency[] {
  const search = ([pattern = "", ...rest]: string[], text: string, start: number, outer: Fields): Dependency[] =>
    [...text.matchAll(new RegExp(pattern, "dg"))].flatMap((match) => {
      const fields = { ...outer, ...match.groups };
      if (rest.length > 0) return search(rest, match[0], start + match.index, fields);
      return { ...dependencyOf(manager, fields), offset: start + (match.indices?.groups?.currentValue?.[0] ?? 0) };
    });
  const { matchStrings, matchStringsStrategy } = manager;
  const chains = matchStringsStrategy === "recursive" ? [matchStrings] : matchStrings.map((pattern) => [pattern]);
  return chains.flatMap((patterns) => search(patterns, content, 0, {}));
}

export function dependencyOf(manager: Manager, fields: Fields): Dependency {
  const field = (name: string): string =>
    (manager[`${name}Template`] ?? fields[name] ?? "")
      .replace(/{{{(\w+)}}}/g, (_, key) => fields[key] ?? "")
      .replace(/{{#if (\w+)}}(.*){{else}}(.*){{\/if}}/, (_, key, yes, no) => (fields[key] ? yes : no));
  const source = [field("datasource"), field("registryUrl"), field("packageName") || field("depName")];
  return { source: source.filter(Boolean).join(" "), version: field("currentValue"), type: field("depType") };
}

/** Returns where Renovate must look a chart up. */
export function sourceOf({ repository, name, manifests }: Omit<Chart, "version">): string {
  if (manifests) return `github-releases ${new URL(repository).pathname.slice(1)}`;
  return repository.startsWith("oci://") ? `docker ${repository.slice(6)}/${name}` : `helm ${repository} ${name}`;
}
