/** Brings back the states and the credentials of a recovery file. The site's own files decide all paths. */
import { existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { parseEnv } from "node:util";
import { fileBackend } from "../../../../cli/backend/cli.ts";
import type { Damage } from "../../../../cli/backend/damaged-states.ts";
import { localBackendOf } from "../../../../cli/backend/local-backend.ts";
import { backendUrl, hasLogin } from "../../../../cli/backend/login.ts";
import { currentPassphrase, labKeyFile } from "../../../../cli/backend/state-key.ts";
import type { Engine } from "../../../../cli/engine/engine.ts";
import { mergeStackFile } from "../../../../cli/engine/work-copy.ts";
import { authoritiesFile, passphraseFile, saveToken, useSavedAccess } from "../../../../cli/project/saved-access.ts";
import { breakStaleLocks } from "../../../../cli/state-repair/locks.ts";
import { writeNotes } from "../../../../cli/state-repair/pending-creations.ts";
import { cliWithoutStack } from "../../../../config/command-name.ts";
import { clusterStacksIn, stackFileName } from "../../../../config/load.ts";
import { hasCredentials, tokenVariable } from "../../../../proxmox/credentials.ts";
import { fileTime } from "../../operations/backup.ts";
import type { RecoveryFile, SavedStack } from "../recovery-file/archive.ts";
import { readStates, type States, usedState } from "../recovery-file/backend-states.ts";
import { readRecord, textIfAny, writePrivate, writeRecord } from "../recovery-file/records.ts";
import { clearDamage } from "./damaged-state.ts";
import { stateStep } from "./decide.ts";
import { inDoubt } from "./losses.ts";

/** Returns the folder of a file backend if this machine does not have it. */
function missingFolder({ folders: { project } }: Engine): string | undefined {
  const { folder } = fileBackend(backendUrl(project), project) ?? {};
  return folder && !existsSync(folder) ? folder : undefined;
}

export async function damagesIn(engine: Engine): Promise<Damage[]> {
  return missingFolder(engine) ? [] : engine.damagedStates();
}

/** Omits the damaged states. @throws Error if the backend does not answer, which never counts as empty */
export async function existingStates(engine: Engine, file: RecoveryFile, damages: readonly Damage[]): Promise<States> {
  if (!hasLogin(engine.folders.project)) {
    throw new Error(
      `the states were in ${file.backend}; log in to that backend or to a new one with ${cliWithoutStack("pulumi")} login`,
    );
  }
  if (missingFolder(engine)) return {};
  if (damages.length === 0) return readStates(engine);
  // The CLI cannot list the stacks now.
  const names = new Set([...Object.keys(file.stacks), ...clusterStacksIn(engine.folders.project)]);
  for (const { stack } of damages) names.delete(stack);
  return readStates(engine, [...names]);
}

/**
 * Gives this process the credentials that it lacks. New hosts have new tokens, so given ones take precedence.
 * @returns a function that saves them on this machine
 * @throws Error if the backend is used with another passphrase
 */
export function useCredentials(engine: Engine, { passphrase, tokens = "", authorities }: RecoveryFile): () => void {
  const { env } = process;
  const { project } = engine.folders;
  if (engine.settings.lab) return () => void (passphrase && writePrivate(labKeyFile(engine), passphrase));

  const local = localBackendOf(project);
  const path = local ? join(local, "passphrase") : join(project, passphraseFile);
  const given = currentPassphrase();
  const isNeeded = passphrase !== undefined && passphrase !== given;
  // A local backend ignores the passphrase of other projects in the environment.
  if (isNeeded && (existsSync(path) || (!local && given !== undefined))) {
    const hint = existsSync(path)
      ? `rename ${path}`
      : "unset PULUMI_CONFIG_PASSPHRASE and PULUMI_CONFIG_PASSPHRASE_FILE";
    throw new Error(`this machine has another passphrase than the recovery file; to use the saved one, ${hint}`);
  }
  if (isNeeded) env.PULUMI_CONFIG_PASSPHRASE = passphrase;

  const isGiven = hasCredentials(env);
  const missing = Object.entries(parseEnv(tokens)).filter(
    ([name, token = ""]) =>
      /^PROXMOX_VE_API_TOKEN\w*$/.test(name) &&
      /^[^'\n]+$/.test(token) &&
      !env[name] &&
      (!isGiven || name.startsWith(tokenVariable(""))),
  );
  Object.assign(env, Object.fromEntries(missing));
  const folder = missingFolder(engine);
  return () => {
    if (isNeeded) writePrivate(path, `${passphrase}\n`);
    for (const [name, token = ""] of missing) saveToken(project, name, token);
    if (authorities && !existsSync(join(project, authoritiesFile)))
      writePrivate(join(project, authoritiesFile), authorities);
    useSavedAccess(project);
    if (folder) mkdirSync(folder, { recursive: true, mode: 0o700 });
  };
}

/** Saves the deployed stack files. An unfinished recovery can have deployed some of the site's files since its start. */
export function saveDeployedFiles({ folders }: Engine, { stacks }: RecoveryFile): void {
  const isUnfinished = Object.keys(stacks).some((name) => readRecord(folders, name, "recovered"));
  for (const [name, { stackFile }] of Object.entries(stacks)) {
    const path = join(folders.root, "recovered", stackFileName(name));
    if (stackFile && !(isUnfinished && existsSync(path))) writePrivate(path, stackFile);
  }
}

/** Stores a saved state, unless the backend has a better one by now. */
export async function restoreStack(engine: Engine, name: string, saved: SavedStack): Promise<void> {
  const { folders, settings } = engine;
  const recovered = join(folders.root, "recovered");
  const copy = join(folders.work, stackFileName(name));
  for (const damage of await engine.damagedStates(name)) clearDamage(damage, saved);
  const found = await engine.readState(name);
  const step = stateStep(saved.state, await usedState(engine, name, found));
  if (step === "destroyed" || step === "unrelated") return;

  // The salt of a stack without secrets is only in the engine's copy, like all secrets of the lab.
  if (saved.stackFile)
    writePrivate(copy, mergeStackFile(textIfAny(copy) ?? saved.stackFile, saved.stackFile, settings.lab !== undefined));
  // The records of this machine are as old as its state.
  if (step === "replace" || !readRecord(folders, name, "data")) writeRecord(folders, name, "data", saved.data);
  if (step === "newer") return;
  if (saved.stackFile) writeRecord(folders, name, "deployed", { text: saved.stackFile, timeMs: Date.now() });
  const own = step === "current" ? readRecord(folders, name, "recovering") : undefined;
  // If the file has this state without a journal, another machine can have finished the recovery.
  if (own && !saved.journal) writeRecord(folders, name, "recovering", inDoubt(own));
  if (!own) writeRecord(folders, name, "recovering", saved.journal);
  if (step === "current") return;

  if (found && step === "replace")
    writePrivate(join(recovered, `${name}-replaced-${fileTime()}.json`), JSON.stringify(found));
  if (!found) await engine.run(name, ["stack", "init", "--no-select", "--secrets-provider", providerOf(saved)]);
  const stack = await engine.openOrCreate(name);
  await breakStaleLocks(stack);
  const { pending_operations: pending = [], ...deployment } = saved.state.deployment ?? {};
  // An import discards them.
  if (pending.length > 0) writeNotes(stack.notesFile, pending);
  await stack.state.replace(found ?? stack.opened, { ...saved.state, deployment });
  // The recovery file already has this state.
  engine.changed.delete(name);
}

function providerOf({ state }: SavedStack): string {
  const { type, state: settings } = (state.deployment?.secrets_providers ?? {}) as {
    type?: string;
    state?: { url?: string };
  };
  return type === "cloud" && settings?.url ? settings.url : type === "passphrase" ? type : "default";
}
