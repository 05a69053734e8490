/** Recognizes the deployed edits in a file that was rebased or squashed with other changes since. */
import { isDeepStrictEqual } from "node:util";
import { isObject } from "../../../config/is-object.ts";
import { parseStackYaml } from "../../../config/stack-yaml.ts";
import type { FileEdits } from "../../../model/checkout.ts";
import { sha256 } from "../../../util/checksums.ts";
import { absent, type FileVersions, isStackFile, untracked } from "./file-versions.ts";
import { unformattedHash } from "./ignore-formatting.ts";

/** Parses a stack file without the keys that Pulumi adds, such as `encryptionsalt`. An invalid file gives `{}`. */
export function settingsIn(text: string): Record<string, unknown> {
  try {
    const { config, environment, main } = parseStackYaml(text) as Record<string, unknown>;
    // The JSON copy throws for a YAML alias that contains itself, so such a file counts as invalid.
    return JSON.parse(JSON.stringify({ config, environment, main }));
  } catch {
    return {};
  }
}

/**
 * Returns how a file was edited on this branch; undefined if it was not.
 * @param shared newest commit that the checkout shares with the default branch
 */
export async function editsOf(files: FileVersions, path: string, shared: string): Promise<FileEdits | undefined> {
  if ([absent, untracked].includes(files.of(path).current)) return undefined;
  const base = (await files.lastChange(path, shared)) ?? shared;
  const versions = await files.since(path, base);
  if (new Set(versions).size === 1) return undefined;
  const first = versions.at(-1) ?? absent;
  const settings = await Promise.all(versions.map((version) => partsOf(files, path, first, version)));
  const paths = differingPaths(settings);
  const firstOther = settings.findIndex((each) => !isDeepStrictEqual(each, settings[0]));
  const replaced = firstOther < 0 ? [] : [...new Set(versions.slice(firstOther))];
  const edits = { base, paths, hash: hashOf(settings[0], paths, await files.text(path, first)), replaced };
  if (isStackFile(path)) return edits;
  return { ...edits, unformatted: unformattedHash(path, await files.text(path, files.of(path).current)) };
}

/**
 * Returns whether the current version of a file has all the deployed edits, or an earlier version had them. Versions
 * that the deployed one had already replaced don't count.
 */
export async function hasEdits(files: FileVersions, path: string, edits: FileEdits): Promise<boolean> {
  const { base, paths, hash, unformatted, replaced } = edits;
  if (!(await files.git.isAncestor(base, files.selection.commit))) return false;
  const versions = await files.since(path, base);
  const first = versions.at(-1) ?? absent;
  const baseText = await files.text(path, first);
  for (const version of versions.filter((each, index) => index === 0 || !replaced.includes(each))) {
    if (hashOf(await partsOf(files, path, first, version), paths, baseText) === hash) return true;
    if (!unformatted || [absent, untracked].includes(version)) continue;
    if (unformattedHash(path, await files.text(path, version)) === unformatted) return true;
  }
  return false;
}

/** Returns whether the commits since the base of the edits have changed each edited part too, to whatever value. */
export async function hasChangedSameParts(files: FileVersions, path: string, edits: FileEdits): Promise<boolean> {
  if (!(await files.git.isAncestor(edits.base, files.selection.commit))) return false;
  const versions = await files.since(path, edits.base);
  const first = versions.at(-1) ?? absent;
  const changed = differingPaths(await Promise.all(versions.map((version) => partsOf(files, path, first, version))));
  return edits.paths.every((edited) => changed.some((each) => isDeepStrictEqual(each, edited)));
}

/**
 * Returns the parts in which edits are compared: the parsed settings of a stack file, which survive reformatting by
 * Pulumi or a formatter, or the changed lines of any other file.
 */
async function partsOf(files: FileVersions, path: string, first: string, version: string): Promise<unknown> {
  return isStackFile(path) ? settingsIn(await files.text(path, version)) : files.hunks(path, first, version);
}

/** Returns the paths at which the values differ. A list counts as one value. */
function differingPaths(values: unknown[], path: string[] = []): string[][] {
  if (values.every((value) => isDeepStrictEqual(value, values[0]))) return [];
  const keys = new Set(values.filter(isObject).flatMap((value) => Object.keys(value)));
  const below = [...keys].flatMap((key) =>
    differingPaths(
      values.map((value) => childOf(value, key)),
      [...path, key],
    ),
  );
  return values.every(isObject) ? below : [path, ...below];
}

function childOf(value: unknown, key: string): unknown {
  return isObject(value) ? value[key] : undefined;
}

function hashOf(settings: unknown, paths: string[][], baseText: string): string {
  // Hash an object as empty. Its edited keys have their own paths, and another commit may add more keys.
  const values = paths
    .map((path) => path.reduce(childOf, settings))
    .map((value) => ({ value: isObject(value) ? {} : value }));
  return sha256(JSON.stringify([baseText.replaceAll("\r\n", "\n"), values])).slice(0, 16);
}
