import { mkdirSync, rmSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { writeAtomically } from "../../io/write-atomically.ts";
import { writeStoreFile } from "../backup/backup-status.ts";
import type { StackOutputs } from "../engine/engine.ts";
import type { Folders } from "../project/folders.ts";
import type { ExportedState } from "../state/format.ts";

export function clusterFiles(folders: Folders, stack: string): { kubeconfig: string; talosconfig: string } {
  const folder = join(folders.root, stack);
  return { kubeconfig: join(folder, "kubeconfig"), talosconfig: join(folder, "talosconfig") };
}

/** Returns whether the kubeconfig exists and no other run has saved the stack's state since it was written. */
export function hasClusterFiles(folders: Folders, stack: string, { deployment }: ExportedState): boolean {
  const file = statSync(clusterFiles(folders, stack).kubeconfig, { throwIfNoEntry: false });
  const { time } = (deployment?.manifest ?? {}) as { time?: string };
  return file !== undefined && (time === undefined || Date.parse(time) <= file.mtimeMs);
}

export function writeClusterFiles(folders: Folders, stack: string, outputs: StackOutputs): void {
  const files = clusterFiles(folders, stack);
  for (const name of ["kubeconfig", "talosconfig"] as const) {
    const text = outputs[name];
    if (typeof text !== "string") continue;
    mkdirSync(dirname(files[name]), { recursive: true, mode: 0o700 });
    writeAtomically(files[name], text, 0o600);
  }
  writeStoreFile(folders, stack, outputs.backupStore);
}

export function removeClusterFiles(folders: Folders, stack: string): void {
  for (const file of Object.values(clusterFiles(folders, stack))) rmSync(file, { force: true });
  writeStoreFile(folders, stack, undefined);
}
