/** Checks the values of `orrery:shared` and `orrery:cluster`. */

import type { z } from "zod";
import { type ChartReader, readAddonFiles, respellFiles } from "./addon-sources.ts";
import { withoutOddCharacters } from "./characters.ts";
import { type ClusterConfig, clusterSchema } from "./cluster.ts";
import { cli } from "./command-name.ts";
import { isObject } from "./is-object.ts";
import { problemsOf } from "./issues.ts";
import { numberProblems, type Written } from "./number-problems.ts";
import { type PatchReader, withPatchesRead } from "./patch-sources.ts";
import { placeholderProblems } from "./placeholder-problems.ts";
import { plainSecretProblems } from "./plain-secrets.ts";
import { locate, type Problem, pathOf, problemIf } from "./problems.ts";
import { type SharedConfig, sharedSchema } from "./shared.ts";
import { sharedProblems } from "./shared-rules.ts";
import { withUsualSpellings } from "./spellings.ts";
import { indexedPart, withWrittenIndexes } from "./valid-part.ts";
import { clusterName } from "./values.ts";

/** Prefix of the project's configuration keys. */
export const namespace = "orrery";
export const sharedKey = `${namespace}:shared`;
export const clusterKey = `${namespace}:cluster`;

export interface Checked<T> {
  /** The parsed settings. If there are problems, invalid values are omitted, so only use it to find more problems. */
  config?: T;
  problems: Problem[];
}

const asParsed: Written = () => undefined;
const noFiles: PatchReader = () => ({ problem: "does not exist" });

export function checkShared(value: unknown, file: string, written = asParsed): Checked<SharedConfig> {
  const { config, problems } = check(sharedSchema, value, written, { key: clusterKey, shape: clusterSchema.shape });
  return {
    config,
    problems: locate(
      [...problems, ...(config ? withWrittenIndexes(sharedProblems(config), config) : [])],
      file,
      sharedKey,
    ),
  };
}

/**
 * Checks the value of `orrery:cluster`, and reads the files that it names. The cluster's name defaults to the stack's.
 */
export function checkCluster(
  value: unknown,
  file: string,
  stack: string,
  written = asParsed,
  readPatch = noFiles,
  readChart: ChartReader = noFiles,
): Checked<ClusterConfig> {
  const read = withPatchesRead(value, readPatch);
  respellFiles(read.value);
  const { config, problems } = check(clusterSchema, read.value, written, { key: sharedKey, shape: sharedSchema.shape });
  problems.push(...read.problems);
  if (config) problems.push(...withWrittenIndexes(readAddonFiles(config, readPatch, readChart), config));
  const name = config?.name ?? stack;
  const { error } = clusterName.safeParse(name);
  const wrongName = problemIf(config && error, {
    path: "name",
    value: name,
    message: "is not a valid cluster name",
    allowed: error?.issues[0]?.message,
    hint: "the default is the stack's name; set another one",
  });
  return { config: config && { ...config, name }, problems: locate([...problems, ...wrongName], file, clusterKey) };
}

/**
 * Parses a value with its schema, and returns the valid part with all problems.
 * @param other key and fields of `orrery:shared` when checking a cluster, and vice versa, for hints on misplaced keys
 */
function check<S extends z.ZodType>(
  schema: S,
  found: unknown,
  written: Written,
  other: { key: string; shape: object },
): Checked<z.output<S>> {
  const { value: cleaned, problems } = withoutOddCharacters(found);
  const value = withUsualSpellings(cleaned, written);
  problems.push(...secretsIn(value, []), ...plainSecretProblems(value), ...placeholderProblems(value));
  problems.push(...numberProblems(schema, value, written));
  const result = schema.safeParse(value);
  if (result.success) return { config: withoutPrototypes(result.data), problems };
  // Other problems of a secret or a placeholder are irrelevant, because it must be replaced.
  const replaced = new Set(problems.map(({ path }) => path));
  problems.push(...problemsOf(result.error.issues, schema, value, written).filter(({ path }) => !replaced.has(path)));
  const hinted = problems.map((problem) => {
    const { path, message, keyFault } = problem;
    const isThere = keyFault === "unknown" && Object.hasOwn(other.shape, path);
    return isThere ? { path, message, keyFault, hint: `"${path}" belongs in ${other.key}` } : problem;
  });
  return { config: withoutPrototypes(indexedPart(schema, value)), problems: hinted };
}

/** Settings whose keys are names that the user chooses, such as host names. */
const lookedUp = [
  ...["releases", "routers", "proxmox.hosts", "proxmox.storages", "proxmox.pciMappings", "proxmox.usbMappings"],
  ...["overrides", "workers", "addons", "downstream.clusters", "downstream.addons"],
];

/**
 * Removes the prototypes of these objects, so that `hosts["constructor"]` is undefined like any other unknown name.
 * Other objects keep theirs, because comparisons with other values depend on it.
 */
function withoutPrototypes<T>(config: T): T {
  for (const path of lookedUp) {
    const value = path.split(".").reduce<unknown>((at, key) => (isObject(at) ? at[key] : undefined), config);
    if (isObject(value)) Object.setPrototypeOf(value, null);
  }
  return config;
}

/** Reports secrets inside objects: Pulumi returns them in plain text, and stores them in the state. */
function secretsIn(value: unknown, path: PropertyKey[]): Problem[] {
  if (Array.isArray(value)) return value.flatMap((entry, index) => secretsIn(entry, [...path, index]));
  if (!isObject(value)) return [];
  if (typeof value.secure === "string" && Object.keys(value).length === 1) {
    const hint = `use a flat key: ${cli("pulumi")} config set --secret ${namespace}:<name>`;
    return [{ path: pathOf(path), message: "is a secret inside an object, which Pulumi would not keep secret", hint }];
  }
  return Object.entries(value).flatMap(([key, entry]) => secretsIn(entry, [...path, key]));
}
