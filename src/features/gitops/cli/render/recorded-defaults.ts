/** One rendered file of a cluster names the defaults of all its files, in a comment. Pure functions. */

import { type Defaults, storedDefaults } from "../../../../config/defaults.ts";
import type { ChartsPlan } from "../../../../program/charts/planned-charts.ts";
import type { Delivered } from "../../../../program/read/delivered.ts";
import { firstLine, type RepositoryPart } from "../../plan/git-repository.ts";
import { manifestsOf } from "./write.ts";

type Files = Readonly<Record<string, string>>;

export type Rendering = ChartsPlan & {
  part: RepositoryPart;
  earlier: Files;
  generated?: ReturnType<Delivered>;
};

const start = `${firstLine}# Defaults: `;

interface DefaultsRecord {
  path: string;
  name: string;
}

function recordIn(files: Files): DefaultsRecord | undefined {
  const [path, text] = Object.entries(files).find(([, text]) => text.startsWith(start)) ?? [];
  return path && text ? { path, name: text.slice(start.length, text.indexOf("\n", start.length)) } : undefined;
}

/** Returns undefined if the files name none. */
export function recordedDefaults(files: Files): Defaults | undefined {
  const record = recordIn(files);
  return record && storedDefaults(record.name);
}

/** Repeats the record of the earlier files, so that it never causes a change by itself. */
export function withEarlierRecord(part: RepositoryPart, earlier: Files): RepositoryPart {
  const record = recordIn(earlier);
  return record ? withRecord(part, record.name, record.path) : part;
}

/** The record stays in its file as long as that exists. */
export function withRecord(part: RepositoryPart, name: string, place = recordIn(part.files)?.path): RepositoryPart {
  const paths = Object.keys(manifestsOf(part.files, part));
  const path = paths.find((each) => each === place) ?? paths.find((each) => each.endsWith("/cluster.yaml")) ?? paths[0];
  const text = path && part.files[path];
  if (!text) return part;
  const content = withoutRecord(text).slice(firstLine.length);
  return { ...part, files: { ...part.files, [path]: `${start}${name}\n${content}` } };
}

export function withoutRecord(text: string): string {
  return text.startsWith(start) ? firstLine + text.slice(text.indexOf("\n", start.length) + 1) : text;
}
