/** Adapts `pulumi config` and `pulumi stack` to the lab, where the Pulumi CLI only sees copies of the stack files. */

import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { parseDocument } from "yaml";
import { isObject } from "../../config/is-object.ts";
import { leavesOf } from "../../config/leaf-values.ts";
import { stackFileName, stackFilesIn } from "../../config/load.ts";
import { parseStackYaml, withIndentedQuotes } from "../../config/stack-yaml.ts";
import { readText } from "../../config/text-file.ts";
import { UsageError } from "../command-line/arguments.ts";
import type { Folders } from "../project/folders.ts";

type Config = Record<string, unknown>;

const unsupported: Record<string, string> = {
  "stack rename": "it would not rename your stack file; destroy the stack, and rename the file",
  "stack change-secrets-provider": "the lab encrypts all stacks with its own key",
  "config env": "the lab's backend cannot open environments of Pulumi ESC",
  "config refresh": "it would overwrite your stack file with the settings of the lab's last run",
};

export interface PulumiCall {
  command: string;
  /** Words after the command that are not options. */
  words: string[];
  stack?: string;
  folder?: string;
}

/**
 * Returns the arguments with which a command works in the lab.
 * @param known stacks that have a file
 * @throws UsageError if it cannot work there
 */
export function labArguments(
  args: string[],
  { command, words, stack }: PulumiCall,
  known: string[],
  secretsProvider: string,
): string[] {
  if (args.includes("--help") || args.includes("-h")) return args;
  const name = `${command} ${words[0]}`;
  if (unsupported[name])
    throw new UsageError(`\`pulumi ${name}\` does not work in the lab, because ${unsupported[name]}`);
  if (!/^stack (init|new|create|setup)$/.test(name)) return args;
  const created = (words[1] ?? stack)?.replace(/.*\//, "") ?? "<stack>";
  if (!known.includes(created)) {
    throw new UsageError(`the lab only keeps stacks that have a stack file, so create ${stackFileName(created)} first`);
  }
  return args.some((word) => word.startsWith("--secrets-provider"))
    ? args
    : [...args, "--secrets-provider", secretsProvider];
}

/**
 * Runs Pulumi, and writes the plain settings that it has changed to the user's stack files.
 * @throws UsageError if a change cannot be kept
 */
export async function keepingSettings({ project, work }: Folders, run: () => Promise<number>): Promise<number> {
  const read = (file: string): Config => configOf(readText(join(work, file)));
  const copies = stackFilesIn(work).map((file) => ({ file, before: read(file) }));
  const code = await run();
  for (const { file, before } of copies) {
    const path = join(project, file);
    if (!existsSync(path) || !existsSync(join(work, file))) continue;
    const source = readText(path, { keepMark: true });
    const edited = withSettings(file, source, before, read(file));
    if (edited === source) continue;
    writeFileSync(path, edited);
    process.stderr.write(`note: changed ${file}, which also applies outside the lab\n`);
  }
  return code;
}

/** Returns a stack file with the changes of its copy. Secrets stay in the copy, because the lab has its own key. */
export function withSettings(file: string, source: string, before: Config, after: Config): string {
  const own = configOf(source);
  const wanted = { ...own };
  const refusal = (reason: string): Error => new UsageError(`the change is not kept, because ${reason}; edit ${file}`);
  for (const key of Object.keys({ ...before, ...after })) {
    const value = after[key];
    // The user can also have edited the file while Pulumi ran.
    if (isDeepStrictEqual(before[key], value) || isDeepStrictEqual(own[key], value)) continue;
    if (isSecret(value ?? before[key]) && (own[key] === undefined || isSecret(own[key]))) continue;
    if (hasSecret(value)) throw refusal(`a secret of the lab needs its own key, and ${key} has plain values`);
    if (hasSecret(own[key])) throw refusal(`the lab does not overwrite your secret ${key}`);
    if (!isDeepStrictEqual(own[key], before[key])) throw refusal(`${key} was edited meanwhile`);
    if (value === undefined) delete wanted[key];
    else wanted[key] = value;
  }
  if (isDeepStrictEqual(own, wanted)) return source;
  const edited = editedText(source, own, wanted);
  if (edited === undefined) throw refusal("the setting is shared through a YAML anchor");
  return edited;
}

/** Keeps the comments and the style of all other values. Returns undefined if the result would have other values. */
function editedText(source: string, own: Config, wanted: Config): string | undefined {
  const document = parseDocument(withIndentedQuotes(source), { compat: "yaml-1.1" });
  const edit = (path: string[], old: unknown, next: unknown): void => {
    if (isDeepStrictEqual(old, next)) return;
    if (isObject(old) && isObject(next)) {
      for (const key of Object.keys({ ...old, ...next })) edit([...path, key], old[key], next[key]);
    } else if (next === undefined) document.deleteIn(path);
    else document.setIn(path, typeof old === typeof next ? next : document.createNode(next));
  };
  try {
    edit(["config"], own, wanted);
    // The library pads either all brackets or none, but stack files only pad braces.
    const lines = new Map(source.split(/\r?\n/).map((line) => [unpadded(line), line]));
    const written = document.toString({ lineWidth: 0 }).split("\n");
    return [written.map((line) => lines.get(unpadded(line)) ?? line), written]
      .map((each) => each.join(source.includes("\r\n") ? "\r\n" : "\n"))
      .find((text) => isDeepStrictEqual(configOf(text), wanted));
  } catch {
    // The path leads through an alias.
    return undefined;
  }
}

function unpadded(line: string): string {
  return line.replace(/(?<=\S) +/g, "");
}

function configOf(text: string): Config {
  return parseStackYaml(text)?.config ?? {};
}

function isSecret(value: unknown): boolean {
  return isObject(value) && typeof value.secure === "string";
}

function hasSecret(value: unknown): boolean {
  return leavesOf(value).some(({ leaf, path }) => path.at(-1) === "secure" && typeof leaf === "string");
}
