import {
  copyFileSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readlinkSync,
  renameSync,
  rmSync,
  symlinkSync,
  unlinkSync,
  writeFileSync,
} from "node:fs";
import { dirname, join, relative } from "node:path";
import { chartsFolder } from "../../addons/charts/archive.ts";
import { chartFoldersIn, patchFilesIn, stackFileName, stackFilesIn } from "../../config/load.ts";
import { parseStackYaml, stackContent, stackYaml } from "../../config/stack-yaml.ts";
import { readText } from "../../config/text-file.ts";
import { readYaml } from "../../config/yaml-text.ts";
import { isCompiled } from "../../setup/places.js";
import { imagesFolder } from "../../util/checksums.ts";
import { writeAtomically } from "../../util/write-atomically.ts";
import { engineKeys } from "../backend/shared-salt.ts";
import { type Folders, lastingPath } from "../project/folders.ts";
import { defaultEntry, entryOf } from "./entry.ts";

/**
 * Copies the project and stack files to the engine's working directory, because the engine writes to the stack files.
 * Keeps its earlier changes, such as the encryption salt. In the lab, also keeps the generated secrets and removes
 * those of the stack files, which it cannot decrypt.
 * @param skipped files whose copies stay as they are
 */
export function copyStackFiles(folders: Folders, lab: boolean, source = folders.project, skipped: string[] = []): void {
  mkdirSync(folders.work, { recursive: true, mode: 0o700 });
  const sources = stackFilesIn(source);
  copyNamedFiles(source, folders.work);
  for (const name of stackFilesIn(folders.work)) {
    // Renames the copy instead of deleting it: if the stack file is restored, its stack still needs the engine's
    // changes.
    if (!sources.includes(name)) renameSync(join(folders.work, name), renamed(folders.work, name));
  }
  for (const name of sources.filter((each) => !skipped.includes(each))) {
    const target = join(folders.work, name);
    if (existsSync(renamed(folders.work, name))) renameSync(renamed(folders.work, name), target);
    const own = readText(join(source, name));
    const text = lab ? withoutSecrets(own) : own;
    const earlier = existsSync(target) ? readText(target) : undefined;
    const merged = earlier === undefined ? text : mergeStackFile(text, earlier, lab);
    const copy = merged === own ? forEngine(own) : merged;
    if (copy !== earlier) writeAtomically(target, copy, 0o600);
  }
  const program = join(import.meta.dirname, "../../..");
  const [projectFile = ""] = [folders.project, program].map((folder) => join(folder, "Pulumi.yaml")).filter(existsSync);
  // `exec --lab pulumi` starts Node.js in the working directory, which lacks the modules of the project.
  const modules = lab ? relative(folders.work, dirname(projectFile)) : ".";
  const settings = readText(projectFile).replaceAll("--import=./", () => `--import=${modules}/`);
  writeAtomically(join(folders.work, "Pulumi.yaml"), settings, 0o600);
  // Without this file, Pulumi does not call the default export of the program, and plans to delete every resource.
  if (lab && !existsSync(join(folders.project, "package.json")))
    writeAtomically(join(folders.work, "package.json"), '{ "type": "module" }\n', 0o600);
  // The project file refers to the program, and commands refer to files and output folders of the project.
  link(join(folders.work, "index.ts"), entryOf(folders.project) ?? defaultEntry);
  const components = join(folders.work, "components");
  if (!isCompiled) link(components, join(program, "components"));
  // A project that has moved to the package still has this link. The program writes the files of its commands there.
  else if (lstatSync(components, { throwIfNoEntry: false })?.isSymbolicLink()) unlinkSync(components);
  link(join(folders.work, ".orrery"), folders.root);
  // The lab's charts are not real, so they stay in the working directory.
  if (lab) return;
  for (const name of [chartsFolder, imagesFolder]) {
    const [path, target] = [join(folders.work, name), join(folders.project, name)];
    mkdirSync(dirname(path), { recursive: true });
    // A command that works on a temporary copy cannot write to the site.
    if (lastingPath(path) === path) mkdirSync(target, { recursive: true });
    link(path, target);
  }
}

/**
 * Returns a stack file whose values stay the same when the engine rewrites it. An invalid file is returned unchanged,
 * so that its errors keep their positions.
 */
function forEngine(text: string): string {
  const { content } = readYaml(text);
  return content ? stackYaml(content, text) : text;
}

/** Copies the patches, manifests and charts that the stack files name. */
function copyNamedFiles(source: string, target: string): void {
  for (const [name, files] of chartFoldersIn(source)) {
    const folder = join(target, name);
    // A template that was deleted must not stay in the copy.
    const earlier = existsSync(folder) ? readdirSync(folder, { recursive: true, withFileTypes: true }) : [];
    const wanted = new Set([...files.keys()].map((file) => join(folder, file)));
    for (const path of earlier.filter((each) => each.isFile()).map((each) => join(each.parentPath, each.name))) {
      if (!wanted.has(path)) rmSync(path, { force: true });
    }
    for (const [file, content] of files) writeAtomically(join(folder, file), content, 0o600, { fsync: false });
  }
  for (const [name, text] of patchFilesIn(source)) writeAtomically(join(target, name), text, 0o600, { fsync: false });
}

function renamed(folder: string, name: string): string {
  return join(folder, `${name}.aside`);
}

/**
 * Returns the stack file's text with the engine's changes from the earlier copy.
 * @param keepSecrets also keeps secrets of the earlier copy that the stack file does not set
 */
export function mergeStackFile(source: string, earlier: string, keepSecrets: boolean): string {
  const file = contentOf(source);
  const copy = contentOf(earlier);
  // The user can have changed the secrets provider.
  const isEncrypted = "encryptionsalt" in file || "encryptedkey" in file;
  const kept = Object.fromEntries(
    engineKeys.filter((key) => key in copy && !isEncrypted).map((key) => [key, copy[key]]),
  );
  const config = record(file.config);
  const secrets = Object.entries(record(copy.config)).filter(
    ([key, value]) => keepSecrets && !(key in config) && isSecret(value),
  );
  if (Object.keys(kept).length === 0 && secrets.length === 0) return source;
  return stackYaml({ ...kept, ...file, config: { ...config, ...Object.fromEntries(secrets) } }, source);
}

export function withoutSecrets(source: string): string {
  const file = contentOf(source);
  const config = record(file.config);
  // The lab's backend cannot open environments of Pulumi ESC.
  const secretKeys = [...engineKeys, "environment"];
  if (!secretKeys.some((key) => key in file) && !Object.values(config).some(isSecret)) return source;
  const plain = Object.entries(config).filter(([, value]) => !isSecret(value));
  const kept = Object.entries(file).filter(([key]) => !secretKeys.includes(key));
  return stackYaml({ ...Object.fromEntries(kept), config: Object.fromEntries(plain) }, source);
}

/** Runs `work` with changed copies of a project's stack files, without changing those of the user. */
export async function withChangedStackFiles<T>(
  { project, root }: Folders,
  changes: Record<string, (config: Record<string, unknown>) => void>,
  work: (folder: string) => Promise<T>,
): Promise<T> {
  const folder = join(root, "changed");
  // A killed run can have left files of stacks that no longer exist.
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  for (const file of stackFilesIn(project)) copyFileSync(join(project, file), join(folder, file));
  copyNamedFiles(project, folder);
  for (const [stack, change] of Object.entries(changes)) {
    const file = join(folder, stackFileName(stack));
    const text = readText(file);
    const content = parseStackYaml(text) as { config: Record<string, unknown> };
    change(content.config);
    writeFileSync(file, stackYaml(content, text), { mode: 0o600 });
  }
  try {
    return await work(folder);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

export function configKeys(text: string): string[] {
  return Object.keys(record(contentOf(text).config));
}

function contentOf(text: string): Record<string, unknown> {
  return record(stackContent(text));
}

/** Creates a symlink, or replaces one that points elsewhere, because the project folder can be moved. */
function link(path: string, target: string): void {
  const existing = lstatSync(path, { throwIfNoEntry: false });
  if (existing && (!existing.isSymbolicLink() || readlinkSync(path) === target)) return;
  rmSync(path, { force: true });
  symlinkSync(target, path);
}

function isSecret(value: unknown): boolean {
  return "secure" in record(value);
}

function record(value: unknown): Record<string, unknown> {
  return typeof value === "object" && value !== null ? (value as Record<string, unknown>) : {};
}
