/** The credentials of each cluster that commands save in `.orrery/<stack>`. */

import { existsSync, mkdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import type { KubeconfigPath } from "../../model/kubeconfig.ts";
import { openStore, type Store } from "../../operations/snapshots/store.ts";
import { writeAtomically } from "../../util/write-atomically.ts";
import type { StackOutputs } from "../engine/engine.ts";
import { type Folders, foldersOf } from "../project/folders.ts";
import type { ExportedState } from "../state/format.ts";

export function clusterFiles(folders: Folders, stack: string): { kubeconfig: KubeconfigPath; talosconfig: string } {
  const folder = join(folders.root, stack);
  return { kubeconfig: join(folder, "kubeconfig"), talosconfig: join(folder, "talosconfig") };
}

/** Returns whether both files exist, and no other run has saved the stack's state since they were written. */
export function hasClusterFiles(folders: Folders, stack: string, { deployment }: ExportedState): boolean {
  const { time } = (deployment?.manifest ?? {}) as { time?: string };
  return Object.values(clusterFiles(folders, stack)).every((path) => {
    const file = statSync(path, { throwIfNoEntry: false });
    return file !== undefined && (time === undefined || Date.parse(time) <= file.mtimeMs);
  });
}

export function writeClusterFiles(folders: Folders, stack: string, outputs: StackOutputs): void {
  const files = clusterFiles(folders, stack);
  for (const name of ["kubeconfig", "talosconfig"] as const) {
    const text = outputs[name];
    if (typeof text !== "string") continue;
    mkdirSync(dirname(files[name]), { recursive: true, mode: 0o700 });
    if (name === "talosconfig") keepOtherAuthority(files[name], text);
    writeAtomically(files[name], text, 0o600);
  }
  if (typeof outputs.tokenIssuer === "string") writeAtomically(issuerFile(folders, stack), outputs.tokenIssuer, 0o600);
  else rmSync(issuerFile(folders, stack), { force: true });
  writeStoreFile(folders, stack, outputs.backupStore);
}

/** If the state is from before a rotation, the saved talosconfig can be the only one that still opens the cluster. */
function keepOtherAuthority(file: string, next: string): void {
  const authorityIn = (text: string): string | undefined => /\bca: *(\S+)/.exec(text)?.[1];
  const saved = existsSync(file) ? readFileSync(file, "utf8") : next;
  if (authorityIn(saved) !== authorityIn(next)) writeAtomically(`${file}.previous`, saved, 0o600);
}

export function removeClusterFiles(folders: Folders, stack: string): void {
  rmSync(`${clusterFiles(folders, stack).talosconfig}.previous`, { force: true });
  for (const file of [...Object.values(clusterFiles(folders, stack)), issuerFile(folders, stack)])
    rmSync(file, { force: true });
  writeStoreFile(folders, stack, undefined);
}

/** Returns the output `tokenIssuer` as this machine has last read it, without access to the state. */
export function readTokenIssuer(folders: Folders, stack: string): string | undefined {
  const file = issuerFile(folders, stack);
  return existsSync(file) ? readFileSync(file, "utf8") : undefined;
}

function issuerFile(folders: Folders, stack: string): string {
  return join(folders.root, stack, "token-issuer");
}

function storeFile({ root }: Folders, stack: string): string {
  return join(root, stack, "backup-store.json");
}

/** Saves the output `backupStore` next to the cluster's other credentials, or deletes the file. */
export function writeStoreFile(folders: Folders, stack: string, access: unknown): void {
  const file = storeFile(folders, stack);
  if (!access) {
    rmSync(file, { force: true });
    return;
  }
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
  writeAtomically(file, JSON.stringify(access), 0o600);
}

export function storeOf(folders: Folders, stack: string): Store | undefined {
  const file = storeFile(folders, stack);
  const isLab = folders.root === foldersOf(folders.project, true).root;
  return existsSync(file) ? openStore(JSON.parse(readFileSync(file, "utf8")), isLab) : undefined;
}
