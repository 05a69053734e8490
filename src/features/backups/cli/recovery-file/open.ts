/** Finds a recovery file, decrypts it, and checks that it belongs to this site. */

import { readFileSync, statSync } from "node:fs";
import { join, resolve } from "node:path";
import { fittingSalt } from "../../../../cli/backend/any-salt.ts";
import { currentPassphrase } from "../../../../cli/backend/state-key.ts";
import { UsageError } from "../../../../cli/command-line/arguments.ts";
import type { Engine } from "../../../../cli/engine/engine.ts";
import { usableFiles } from "../../../../cli/project/usable-files.ts";
import { deployedOf } from "../../../../cli/state/deployed.ts";
import { orrery } from "../../../../config/command-name.ts";
import { stackFileName, stackFilesIn } from "../../../../config/load.ts";
import { readText } from "../../../../config/text-file.ts";
import { readYaml } from "../../../../config/yaml-text.ts";
import { storedCluster } from "../../../../operations/observed/stored-state.ts";
import { BucketError } from "../../../../operations/snapshots/bucket.ts";
import { sharedStack } from "../../../../program/names.ts";
import { DamagedFile, type RecoveryFile, unseal } from "./archive.ts";
import { choicesOf, coverageGap } from "./coverage.ts";
import { destinationOf, openRecoveryStore, siteName } from "./destination.ts";
import { hasEarlierPassphrase, withPassphrase } from "./earlier-passphrase.ts";
import { latestFile } from "./store.ts";
import type { Conflict, Versions } from "./versions.ts";

interface FileSource {
  /** A path, a name in the bucket, or `latest`. */
  from: string;
  /** Folder that a relative path starts from. */
  cwd: string;
  identities: string[];
}

export interface OpenedFile extends RecoveryFile {
  location: string;
  warnings: string[];
  /** Compares states with those in the bucket. @default the file is not its latest one */
  conflictWith?: (own: Versions) => Promise<Conflict | undefined>;
}

/** @throws Error if the key is wrong, or the file is missing, damaged or from another site */
export async function openRecoveryFile(engine: Engine, source: FileSource): Promise<OpenedFile> {
  const path = resolve(source.cwd, source.from);
  const file =
    source.from !== "latest" && statSync(path, { throwIfNoEntry: false })?.isFile()
      ? { ...(await unseal(path, readFileSync(path), source.identities)), location: path, warnings: [] }
      : await download(engine, source);
  const difference = differenceOf(file, engine);
  if (difference) throw new Error(`the recovery file ${file.location} belongs to another site: ${difference}`);
  return engine.settings.lab ? file : withSitePassphrase(file, engine.folders.project, source.from);
}

async function download(engine: Engine, { from, identities }: FileSource): Promise<OpenedFile> {
  const destination = destinationOf(engine);
  if (!destination) {
    throw new UsageError(
      from === "latest"
        ? "the stack files name no bucket for backups; add --from <file>"
        : `--from ${from} is not a file`,
    );
  }
  const store = await openRecoveryStore(engine, destination);
  const files = await store.list();
  if (files.length === 0)
    throw new Error(`${store.location} has no recovery file; if you have one elsewhere, add --from <file>`);
  const found =
    from === "latest" ? latestFile(files) : files.find(({ name }) => [name, store.location + name].includes(from));
  const earlier = found && latestFile(files.slice(0, files.indexOf(found)));
  const offerEarlier = (error: unknown): never => {
    if (!(error instanceof DamagedFile || error instanceof BucketError) || !earlier) throw error;
    throw new Error(
      `${error.message}; to use the one before it, run ${orrery(`recover --key <file> --from ${earlier.name}`)}`,
    );
  };
  const sealed = found && (await store.read(found.name).catch(offerEarlier));
  if (!found || !sealed) {
    const newest = files.slice(-5).map(({ name }) => name);
    throw new UsageError(`--from ${from} is neither a file nor in ${store.location}; the newest: ${newest.join(", ")}`);
  }
  const location = store.location + found.name;
  const content = await unseal(location, sealed, identities).catch(offerEarlier);
  const newer = files.slice(files.indexOf(found) + 1).slice(-1);
  const gap = coverageGap(choicesOf(engine));
  return {
    ...content,
    location,
    conflictWith: found === latestFile(files) ? (own) => store.conflictOrDoubt(files, own) : undefined,
    warnings: [
      ...(gap ? [`this file can be outdated: ${gap}`] : []),
      ...newer.map(({ name }) => `the bucket has a newer recovery file; --from ${name} selects it`),
    ],
  };
}

function differenceOf(file: RecoveryFile, engine: Engine): string | undefined {
  const { project, folders, settings } = engine;
  if (file.isLab !== (settings.lab !== undefined)) return `it was saved ${file.isLab ? "with" : "without"} --lab`;
  if (file.project !== project) return `its Pulumi project is ${file.project}, but Pulumi.yaml has ${project}`;
  // A site loses its ID when it moves from the local backend to another one.
  const sites = [file.site, siteName(engine)];
  if (sites[0] !== sites[1] && !sites.includes(project))
    return `it is from ${sites[0]}, but Pulumi.yaml has ${sites[1]}`;

  const { stacks, clusters } = usableFiles(folders);
  const saved = Object.keys(file.stacks).filter((name) => name !== sharedStack);
  if (saved.length > 0 && !saved.some((name) => stacks.includes(name)))
    return `none of its clusters has a stack file (${saved.join(", ")})`;
  for (const [name, { state }] of Object.entries(file.stacks)) {
    const [id, wanted] = [storedCluster(deployedOf(state))?.id, clusters[name]?.id];
    if (id && wanted && id !== wanted)
      return `its cluster ${name} has the ID ${id}, but ${stackFileName(name)} sets ${wanted}`;
  }
  return undefined;
}

/** Only the owner of the site has a passphrase that fits the stack files in Git, so this also detects a forged file. */
async function withSitePassphrase(file: OpenedFile, project: string, from: string): Promise<OpenedFile> {
  const salts = new Map(
    stackFilesIn(project).flatMap((name): [string, string][] => {
      const { content } = readYaml(readText(join(project, name)));
      const { encryptionsalt } = (content ?? {}) as { encryptionsalt?: string };
      return encryptionsalt ? [[name, encryptionsalt]] : [];
    }),
  );
  if (salts.size === 0 || (await fittingSalt(file.passphrase, salts.values()))) return file;
  const subject = `the recovery file ${file.location}`;
  if (!(await hasEarlierPassphrase(file, project)))
    throw new Error(`${subject} belongs to another site: it does not have the passphrase of the stack files`);
  const earlier = `${subject} has an earlier passphrase of this site`;
  const doubt = `${earlier}, so anyone who knows that one can have written it`;
  if (from === "latest") throw new Error(`${doubt}; to use it, add --from ${file.location}`);
  const current = currentPassphrase();
  const salt = await fittingSalt(current, salts.values());
  if (current === undefined || !salt)
    throw new Error(
      `${earlier}; set PULUMI_CONFIG_PASSPHRASE to the current one, or check out a commit from before its change`,
    );
  const saltFor = (stack: string): string => salts.get(stackFileName(stack)) ?? salt;
  return { ...(await withPassphrase(file, current, saltFor)), warnings: [...file.warnings, doubt] };
}
