/** Creates the stack file of a cluster that has none, together with its encrypted secrets. */

import { existsSync, rmSync } from "node:fs";
import { join, relative, resolve, sep } from "node:path";
import { type ProjectRequest, UsageError } from "../../../cli/command-line/arguments.ts";
import type { Engine } from "../../../cli/engine/engine.ts";
import { copyStackFiles, mergeStackFile } from "../../../cli/engine/work-copy.ts";
import { readPatchFile } from "../../../config/check-file.ts";
import { orrery } from "../../../config/command-name.ts";
import { ConfigError, type StackFiles, stackFileName, usesProxmox } from "../../../config/index.ts";
import { readText } from "../../../config/text-file.ts";
import { sharedStack } from "../../../program/names.ts";
import { credentialProblems } from "../../../program/plan/credentials.ts";
import { ProxmoxApi } from "../../../proxmox/api.ts";
import { writeAtomically } from "../../../util/write-atomically.ts";
import { requireSecrets } from "../operations/secrets-bundle.ts";
import type { DiscoveredCluster } from "../operations/survey.ts";
import { listedGuests, runningVms } from "./existing-vms.ts";
import { locateNodes } from "./found-nodes.ts";
import { readGivenFile } from "./given-files.ts";
import { describeCluster, type StackFile } from "./stack-file.ts";
import { requireVmAccess } from "./vm-access.ts";

export interface ImportRequest extends ProjectRequest {
  stack: string;
  talosconfig?: string;
  /** Addresses of control planes. @default those of the talosconfig */
  nodes?: string[];
  /** @default the first free one */
  id?: number;
  release?: string;
  /** Whether VMs become entries of `metal`. @default false */
  metal?: boolean;
  /** Patch files that the stack file refers to, if nodes run them. @default none */
  patches?: string[];
  /** Whether only the text of the stack file is returned. @default false */
  dryRun?: boolean;
}

/** @throws Error if no stack file can describe the cluster */
export async function describeNewStack(
  request: ImportRequest,
  files: StackFiles,
  cluster: DiscoveredCluster,
  patchFiles: ReadonlyMap<string, string>,
): Promise<StackFile> {
  requireSecrets(cluster.nodes);
  const hasHosts = usesProxmox(files.shared);
  const missing = hasHosts ? credentialProblems(process.env, files.shared) : [];
  if (missing.length > 0) throw new ConfigError(missing);
  const api = new ProxmoxApi(files.shared.proxmox, process.env);
  const guests = hasHosts ? await listedGuests(api) : [];
  const nodes = locateNodes(cluster, request.metal ? [] : await runningVms(api, guests));
  const vms = nodes.flatMap(({ vm }) => vm ?? []);
  if (!request.dryRun) await requireVmAccess(files.shared, vms);
  const taken = new Set([
    ...Object.values(files.clusters).map(({ id }) => id),
    ...guests.map(({ vmid }) => Math.floor(vmid / 1000)),
  ]);
  const id =
    request.id ??
    [...Array(254).keys()].map((index) => ((index + 100) % 254) + 1).find((each) => !taken.has(each)) ??
    1;
  const { stack, release, dryRun } = request;
  // The output of a dry run is complete without other files.
  const patchFolder = dryRun ? undefined : `patches/${stack}`;
  return describeCluster({ stack, files, id, release, patchFiles, patchFolder }, nodes);
}

/** Returns the texts of the user's files by their paths in the project. @throws UsageError if one is not a patch in it */
export function readPatchFiles(paths: readonly string[], project: string): Map<string, string> {
  const texts = new Map<string, string>();
  for (const path of paths) {
    readGivenFile(relative(project, resolve(path)).replaceAll(sep, "/"), (name) => {
      const found = readPatchFile(join(project, name));
      texts.set(name, found.text ?? "");
      return found;
    });
  }
  return texts;
}

/** @param hasShared whether the stack `shared` has a state @throws Error before anything is written */
export async function saveNewStack(
  request: ImportRequest,
  engine: Engine,
  file: StackFile,
  hasShared: boolean,
): Promise<void> {
  const { stack: name } = request;
  if (file.error) {
    const hint = `change the cluster, or save the output of ${orrery(`import ${name} --dry-run`)} as ${stackFileName(name)}, correct it, and import again`;
    throw new Error(
      `the stack file of this cluster would be invalid, so nothing was written; ${hint}\n${file.error.message}`,
    );
  }
  const shared = await engine.sharedOutputs();
  if (!hasShared || !(file.release in ((shared?.releases as object) ?? {}))) {
    throw new UsageError(`release "${file.release}" is not published yet; first run ${orrery(`up ${sharedStack}`)}`);
  }
  await writeStackFile(engine, name, file, request.lab);
}

/** The project gets the file last, so that it is complete or missing after an interruption. */
async function writeStackFile(engine: Engine, stack: string, { text, secrets, files }: StackFile, lab: boolean) {
  const { folders } = engine;
  const patches = [...files].map(([name, content]) => ({ path: join(folders.project, name), content }));
  // An interrupted run has written the same text.
  const taken = patches.find(({ path, content }) => existsSync(path) && readPatchFile(path).text !== content);
  if (taken)
    throw new Error(`${taken.path} exists, and import never overwrites a file; move it, or name it with --patch`);
  const [copy = "", file = ""] = [folders.work, folders.project].map((folder) => join(folder, stackFileName(stack)));
  // An interrupted run has created the stack, and its copy has the key of the stack's secrets.
  const earlier = [copy, `${copy}.aside`].find(existsSync);
  writeAtomically(copy, earlier ? mergeStackFile(text, readText(earlier), false) : text, 0o600);
  rmSync(`${copy}.aside`, { force: true });
  await engine.openOrCreate(stack);
  for (const [key, value] of secrets) {
    // Other users can read arguments. The CLI removes one line break from its input.
    await engine.run(stack, ["config", "set", "--secret", `orrery:${key}`], `${value}\n`);
  }
  if (existsSync(file)) throw new Error(`${file} was created during the import, which never overwrites a stack file`);
  for (const { path, content } of patches) writeAtomically(path, content);
  // The lab keeps its secrets in the copy.
  writeAtomically(file, lab ? text : readText(copy));
  copyStackFiles(folders, lab);
}
