/** Collects the content of a recovery file. */
import { join } from "node:path";
import { fitsSalt, fittingSalt } from "../../../../cli/backend/any-salt.ts";
import { passphraseHint } from "../../../../cli/backend/local-backend.ts";
import { currentPassphrase, labKeyFile } from "../../../../cli/backend/state-key.ts";
import { clusterFiles, hasClusterFiles } from "../../../../cli/cluster-state/cluster-files.ts";
import { ClusterState } from "../../../../cli/cluster-state/cluster-state.ts";
import { type Engine, EngineStack } from "../../../../cli/engine/engine.ts";
import { mapStacks } from "../../../../cli/engine/map-stacks.ts";
import { authoritiesFile, tokensFile } from "../../../../cli/project/saved-access.ts";
import type { ExportedState } from "../../../../cli/state/format.ts";
import { storedIn } from "../../../../cli/state/format.ts";
import { saltOf } from "../../../../cli/state/passphrase.ts";
import { readNotes, withNotes } from "../../../../cli/state-repair/pending-creations.ts";
import { stackFileName } from "../../../../config/load.ts";
import { revealed } from "../../../../model/secret-marks.ts";
import { readDataPlaces } from "../../operations/data/places.ts";
import type { RecoveryFile, SavedStack } from "./archive.ts";
import { backendName, type States } from "./backend-states.ts";
import { siteName } from "./destination.ts";
import { readRecord, textIfAny, writeRecord } from "./records.ts";
import { versionOf } from "./versions.ts";

/** @param asked clusters whose PVCs are listed again. The others keep the list that this machine has */
export async function collect(engine: Engine, states: States, asked: readonly string[]): Promise<RecoveryFile> {
  const isLab = engine.settings.lab !== undefined;
  const deployed = Object.keys(states).filter((name) => !storedIn(states[name] ?? {}).isEmpty);
  const ofSite = (path: string) => (isLab ? undefined : textIfAny(join(engine.folders.project, path)));
  return {
    project: engine.project,
    site: siteName(engine),
    isLab,
    backend: backendName(engine),
    time: new Date().toISOString(),
    passphrase: isLab ? textIfAny(labKeyFile(engine)) : await passphraseOf(deployed.map((name) => states[name] ?? {})),
    tokens: ofSite(tokensFile),
    authorities: ofSite(authoritiesFile),
    stacks: await mapStacks(deployed, (name) =>
      collectStack(new EngineStack(engine, name, states[name] ?? {}), asked.includes(name)),
    ),
  };
}

/** Returns the stacks whose states the passphrase in a file does not open. */
export async function lockedStacks({ isLab, passphrase, stacks }: RecoveryFile): Promise<string[]> {
  if (isLab || passphrase === undefined) return [];
  const locked: string[] = [];
  for (const [salt, names] of Map.groupBy(Object.keys(stacks), (name) => saltOf(stacks[name]?.state ?? {})))
    if (salt && !(await fitsSalt(passphrase, salt))) locked.push(...names);
  return locked;
}

/** @throws Error if it opens no state, because the file would be useless */
async function passphraseOf(states: ExportedState[]): Promise<string | undefined> {
  const [salts, passphrase] = [new Set(states.flatMap((state) => saltOf(state) ?? [])), currentPassphrase()];
  if (salts.size === 0) return undefined;
  if (await fittingSalt(passphrase, salts)) return passphrase;
  throw new Error(`the passphrase of the states is missing or wrong; ${passphraseHint()}`);
}

async function collectStack(stack: EngineStack, isAsked: boolean): Promise<SavedStack> {
  const { name, opened, engine } = stack;
  const { folders } = engine;
  // The service that has the key of a state can be lost too.
  const plain = engine.settings.lab || saltOf(opened) ? undefined : await stack.state.read({ showSecrets: true });
  const recorded = readRecord(folders, name, "deployed");
  const journal = readRecord(folders, name, "recovering");
  // An unfinished recovery has changed the state, but has not deployed the site's file.
  const isCurrent = recorded && (journal || recorded.timeMs >= versionOf(opened).timeMs);
  const saved = {
    state: withNotes(plain ?? opened, readNotes(stack.notesFile)),
    stackFile: isCurrent ? recorded.text : (textIfAny(join(folders.work, stackFileName(name))) ?? recorded?.text),
  };
  if (stack.deployed.clusterNames.length === 0) return saved;

  const files = clusterFiles(folders, name);
  const { talosconfig, kubeconfig } = hasClusterFiles(folders, name, opened)
    ? { talosconfig: textIfAny(files.talosconfig), kubeconfig: textIfAny(files.kubeconfig) }
    : ((plain ? new ClusterState(stack, revealed(plain)) : await ClusterState.read(stack)).outputs as Record<
        string,
        string | undefined
      >);
  // During a recovery, and while the cluster does not answer, the earlier list says what it had.
  if (kubeconfig && !journal && (isAsked || !readRecord(folders, name, "data"))) {
    const items = await readDataPlaces(kubeconfig);
    if (items.isKnown) writeRecord(folders, name, "data", { time: new Date().toISOString(), items: items.value });
  }
  return { ...saved, talosconfig, journal, data: readRecord(folders, name, "data") };
}
