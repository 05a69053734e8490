/** Reads one stack file with the patches and charts that it refers to, and returns its settings and its problems. */
import { existsSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { distance } from "fastest-levenshtein";
import type { ChartReader } from "./addon-sources.ts";
import { checkCluster, checkShared, clusterKey, namespace, sharedKey } from "./check-value.ts";
import { type ClusterConfig, clusterSchema } from "./cluster.ts";
import { cli } from "./command-name.ts";
import { aboutSettingsOf } from "./hint-context.ts";
import { isObject } from "./is-object.ts";
import { leavesOf } from "./leaf-values.ts";
import { firstProblems, limits } from "./limits.ts";
import { largestPatch, type PatchReader, tooLarge } from "./patch-sources.ts";
import type { Problem } from "./problems.ts";
import { isReceiverKey, isSecretKey } from "./secret-keys.ts";
import { isPlainSecret, withoutNamedSecret } from "./secret-text.ts";
import { type SharedConfig, sharedSchema } from "./shared.ts";
import { type ChartFolder, readChartFolder } from "./site-files.ts";
import { joinSplitSecrets } from "./split-secrets.ts";
import { EncodingError, notUtf8, readText } from "./text-file.ts";
import { readYaml, type YamlText } from "./yaml-text.ts";

interface CheckedFile {
  shared?: SharedConfig;
  cluster?: ClusterConfig;
  problems: Problem[];
  /** Set instead of a problem if the file only has Pulumi's own settings: a program can define its cluster. */
  missingCluster?: Problem;
  /** Chart folders that the stack file refers to, by their paths relative to it. @default none */
  chartFolders?: Map<string, ChartFolder>;
  /** Patch and manifest files that the stack file refers to, by their paths relative to it. @default none */
  patchFiles?: Map<string, ReturnType<PatchReader>>;
}

export const sharedFile = "Pulumi.shared.yaml";

// Cache for runs with many stacks in one process, which all read the same files. The text is part of the key, so that a
// changed file is parsed again.
const parsed = new Map<string, { text: string; result: CheckedFile }>();

export function checkFile(path: string, file: string): CheckedFile {
  return aboutSettingsOf(stackOf(file), () => checkCached(path, file));
}

function checkCached(path: string, file: string): CheckedFile {
  const { text, problem } = readYamlFile(path);
  if (text === undefined) return { problems: [{ file, path: "", message: problem ?? "cannot be read" }] };
  const known = parsed.get(path);
  const read = (name: string) => readPatchFile(join(dirname(path), name));
  const readChart = (name: string) => readChartFolder(join(dirname(path), name));
  const isCurrent =
    [...(known?.result.patchFiles ?? [])].every(([name, old]) => read(name).text === old.text) &&
    [...(known?.result.chartFolders ?? [])].every(([name, old]) => isDeepStrictEqual(readChart(name), old));
  if (known?.text === text && isCurrent) return known.result;
  const patchFiles: CheckedFile["patchFiles"] = new Map();
  const chartFolders: CheckedFile["chartFolders"] = new Map();
  const check = (yaml: YamlText) =>
    checkYaml(
      yaml,
      file,
      (name) => patchFiles.set(name, read(name)).get(name) ?? {},
      (name) => chartFolders.set(name, readChart(name)).get(name) ?? {},
    );
  const yaml = readYaml(text);
  const asWritten = check(yaml);
  // YAML splits `{ password: ab,cd }` at the comma, and an error would then show `cd` as a key. So an invalid file is
  // checked again with such parts joined. That only changes the messages, and never whether the file is valid.
  const rejoined =
    asWritten.problems.length > 0 && yaml.content !== undefined ? readYaml(text, joinSplitSecrets) : yaml;
  const joined = isDeepStrictEqual(rejoined.content, yaml.content) ? asWritten : check(rejoined);
  const checked = joined.problems.length > 0 ? joined : asWritten;
  const result = { ...checked, problems: firstProblems(checked.problems), patchFiles, chartFolders };
  parsed.set(path, { text, result });
  return result;
}

const unreadable: Record<string, string> = {
  EISDIR: "is a folder, not a file",
  EACCES: "cannot be read: permission denied",
  EPERM: "cannot be read: permission denied",
  ENOENT: "is a link to a file that does not exist",
  ELOOP: "is a link to itself",
};

/** Returns the text of a YAML file, or the reason why it cannot be read. */
export function readYamlFile(path: string): { text?: string; problem?: string } {
  try {
    const { size } = statSync(path);
    if (size > limits.fileBytes) return { problem: `has ${size} bytes; a stack file can have ${limits.fileBytes}` };
    const text = readText(path);
    if (/\r(?!\n)/.test(text)) return { problem: "has line endings that YAML does not support; save it with LF" };
    return { text };
  } catch (error) {
    const { code = "", message } = error as NodeJS.ErrnoException;
    if (error instanceof EncodingError) return { problem: notUtf8 };
    return { problem: unreadable[code] ?? `cannot be read: ${message}` };
  }
}

export function readPatchFile(path: string): ReturnType<PatchReader> {
  if (!existsSync(path)) return { problem: "does not exist" };
  const found = statSync(path);
  if (!found.isFile()) return { problem: "is not a file" };
  return found.size > largestPatch ? { problem: tooLarge } : readYamlFile(path);
}

function checkYaml(yaml: YamlText, file: string, readPatch: PatchReader, readChart: ChartReader): CheckedFile {
  const { content, problems: unread, written } = yaml;
  if (unread.length > 0) return { problems: unread.map((problem) => ({ file, ...problem })) };
  const config = isObject(content) && isObject(content.config) ? content.config : {};
  const problems = strayKeys(config, file);
  const hasShared = sharedKey in config;
  const hasCluster = clusterKey in config;
  const writtenIn = (key: string) => (path: readonly PropertyKey[]) => written(["config", key, ...path]);
  if (hasShared && hasCluster) {
    const allowed = `one of the two in a file; ${sharedKey} belongs in ${sharedFile}`;
    problems.push({ file, path: clusterKey, message: `is set together with ${sharedKey}`, allowed });
  } else if (hasShared && file !== sharedFile) {
    const hint = `move your changes to ${sharedFile}, or delete this file`;
    const allowed = `${clusterKey}, which describes a cluster`;
    problems.push({ file, path: sharedKey, message: `can only be in ${sharedFile}`, allowed, hint });
  } else if (hasShared) {
    const { config: shared, problems: own } = checkShared(config[sharedKey], file, writtenIn(sharedKey));
    return { shared, problems: [...problems, ...own] };
  } else if (hasCluster && file === sharedFile) {
    const hint = "move the cluster to a file of its name, such as Pulumi.luna.yaml";
    problems.push({ file, path: clusterKey, message: "is not valid in this file", allowed: sharedKey, hint });
  } else if (hasCluster && config[clusterKey] === null) {
    const hint = "indent the keys of the cluster further than orrery:cluster";
    problems.push({ file, path: clusterKey, message: "is empty", allowed: "at least id and release", hint });
  } else if (hasCluster) {
    const stack = file.slice("Pulumi.".length, -".yaml".length);
    const { config: cluster, problems: own } = checkCluster(
      config[clusterKey],
      file,
      stack,
      writtenIn(clusterKey),
      readPatch,
      readChart,
    );
    return { cluster, problems: [...problems, ...own] };
  } else if (problems.length === 0) {
    const missing = missingObject(content, config, file);
    const hinted = { ...missing, hint: missing.hint ?? typoHint(config, file === sharedFile ? sharedKey : clusterKey) };
    if (file !== sharedFile && !missing.hint && isOfPulumi(content)) return { problems, missingCluster: hinted };
    problems.push(hinted);
  }
  return { problems };
}

/**
 * Returns a hint for a misspelled key such as `orery:cluster`. The key is not an error, because another program can own
 * it.
 */
function typoHint(config: Record<string, unknown>, wanted: string): string | undefined {
  const typo = Object.keys(config).find((key) => distance(key, wanted) <= 2);
  return typo && `did you mean ${wanted} instead of ${typo}?`;
}

/** Returns whether a file only has keys that `pulumi stack init` and `pulumi config set` write. */
function isOfPulumi(content: unknown): boolean {
  const entries = isObject(content) ? Object.entries(content).filter(([, value]) => value !== null) : [];
  const isOwn = ([key, value]: [string, unknown]) =>
    key === "config"
      ? isObject(value) && Object.keys(value).every((name) => name.includes(":"))
      : ["encryptionsalt", "secretsprovider", "encryptedkey", "environment"].includes(key);
  return entries.length > 0 && entries.every(isOwn);
}

function missingObject(content: unknown, config: Record<string, unknown>, file: string): Problem {
  const wanted = file === sharedFile ? sharedKey : clusterKey;
  if (content === undefined || content === null) {
    return { file, path: "", message: "is empty", allowed: `config with ${wanted}` };
  }
  if (!isObject(content)) {
    return { file, path: "", message: "contains text instead of keys and values", allowed: `config with ${wanted}` };
  }
  return { file, path: "config", message: `${wanted} is missing`, hint: misplaced(content, config) };
}

/** Returns a hint if `orrery:cluster` or `orrery:shared` is outside of `config`, or is spelled differently. */
function misplaced(content: Record<string, unknown>, config: Record<string, unknown>): string | undefined {
  const keys = [clusterKey, sharedKey];
  const beside = keys.find((key) => key in content);
  if (beside) return `${beside} is next to config; move it inside`;
  const parent = Object.keys(content).find((name) =>
    keys.some((key) => isObject(content[name]) && key in content[name]),
  );
  if (parent) return `write config instead of ${parent}`;
  if ("kind" in content) return "this is a file of another tool; docs/first-cluster.md shows a stack file";
  const parts = isObject(config[namespace]) ? Object.keys(config[namespace]).map((key) => `${namespace}:${key}`) : [];
  const nested = keys.find((key) => parts.includes(key));
  if (nested) return `write ${nested} as one key`;
  const plain = (key: string) =>
    key
      .toLowerCase()
      .replace(/[^a-z]/g, "")
      .replace(namespace, "");
  const spelt = Object.keys(config).find((key) => keys.some((right) => plain(right) === plain(key)));
  return spelt && `write ${keys.find((key) => plain(key) === plain(spelt))} instead of ${spelt}`;
}

/**
 * Returns the path of a setting that `pulumi config set` wrote as a key: `cluster.id` without `--path`, or `id` alone.
 */
function settingPlace(name: string): string | undefined {
  const [object = "", ...rest] = name.split(".");
  if (rest.length > 0 && ["cluster", "shared"].includes(object)) return `${rest.join(".")} in ${namespace}:${object}`;
  if (Object.hasOwn(clusterSchema.shape, name)) return `${name} in ${clusterKey}`;
  return Object.hasOwn(sharedSchema.shape, name) ? `${name} in ${sharedKey}` : undefined;
}

/** Reports a plain-text secret under a key outside Orrery's namespace, such as `proxmoxve:apiToken`. */
function foreignSecret(key: string, value: unknown, file: string): Problem[] {
  if (typeof value !== "string" || !isPlainSecret(key.replace(/^.*:/, ""), value)) return [];
  const hint = "remove it and replace the secret; docs/first-cluster.md describes where credentials belong";
  return [{ file, path: key, message: "is a secret in plain text", hint }];
}

export function exposedSecret(key: string, file: string): Problem {
  const hint = `revoke it, and set a new one with ${cli("pulumi", stackOf(file))} config set --secret ${key}`;
  return { file, path: key, message: "is a secret in plain text", hint };
}

/**
 * Returns whether a key has a plain-text secret. Add-on secrets can have any name, so the cluster's plan checks those.
 */
function hasPlainSecret(name: string, value: unknown): boolean {
  if (/^(routerKey|backupSecretKey(-.+)?)$/.test(name)) return true;
  return leavesOf(value, [name]).some(({ leaf, path }) =>
    isPlainSecret(String(path.findLast((part) => typeof part === "string")), String(leaf)),
  );
}

/**
 * Reports misplaced settings and plain secrets. Other `orrery:` keys are allowed, because the user's own project can be
 * named `orrery`.
 */
function strayKeys(config: Record<string, unknown>, file: string): Problem[] {
  return Object.entries(config).flatMap(([written, value]): Problem[] => {
    const key = withoutNamedSecret(written);
    if (key === sharedKey || key === clusterKey || (isObject(value) && "secure" in value)) return [];
    // The namespace is ignored, because Pulumi prefixes a key that has no namespace with the project's name.
    const name = key.replace(/^.*:/, "");
    // Outside Orrery's namespace, a URL only counts as a secret if its path has a token. Other URLs can be the user's
    // own settings, such as that of a dashboard.
    const isOwnUrl = !key.startsWith(`${namespace}:`) && !/^https?:\/\/[^/]+\/.*\w{20}/.test(String(value));
    const isSecret = isSecretKey(name, isOwnUrl ? "" : String(value)) || isReceiverKey(name, config[clusterKey]);
    if (typeof value !== "object" && value !== "" && isSecret)
      return [{ ...exposedSecret(`${namespace}:${name}`, file), path: key }];
    if (!key.startsWith(`${namespace}:`)) return foreignSecret(key, value, file);
    const place = settingPlace(key.slice(namespace.length + 1));
    if (place) return [{ file, path: key, message: "is not a separate key", hint: `set ${place}` }];
    const meant = isObject(value) && [sharedKey, clusterKey].find((each) => distance(key.toLowerCase(), each) <= 2);
    if (meant)
      return [{ file, path: key, message: "unknown key", keyFault: "unknown", hint: `did you mean "${meant}"?` }];
    return key !== written || hasPlainSecret(key.slice(namespace.length + 1), value) ? [exposedSecret(key, file)] : [];
  });
}

export function stackOf(file: string): string {
  return file.slice("Pulumi.".length, -".yaml".length);
}
