import { existsSync, statSync } from "node:fs";
import { join, resolve, sep } from "node:path";
import { useAddonsOf } from "../../addons/plan/addon-folder.ts";
import { orrery } from "../../config/command-name.ts";
import { siteFolder } from "../../setup/places.js";
import { UsageError } from "../command-line/arguments.ts";

/** Folders of the Orrery CLI. Git ignores them. */
export interface Folders {
  /** Folder with the stack files, and perhaps its own `Pulumi.yaml`. */
  project: string;
  /** `.orrery` or, in the lab, `.orrery/lab`. */
  root: string;
  /** Copies of the stack files, which the engine can change. */
  work: string;
  /** State of the lab's stacks. The state of a real fleet is in the user's Pulumi backend. */
  state: string;
}

/**
 * Returns the folder with the user's stack files, and adds its own add-ons to the catalogue.
 * @throws UsageError if the folder does not exist
 */
export function projectFolder({ folder = siteFolder() }: { folder?: string }): string {
  if (folder === undefined) {
    throw new UsageError(`no Pulumi.yaml in this folder or above it; create a site with ${orrery("init")}`);
  }
  if (!existsSync(folder)) throw new UsageError(`--folder ${folder} does not exist`);
  if (!statSync(folder).isDirectory()) throw new UsageError(`--folder ${folder} is not a folder`);
  useAddonsOf(resolve(folder));
  return resolve(folder);
}

/** A temporary folder whose `.orrery` replaces that of a site. */
let scratch: { project: string; copy: string } | undefined;

/** Redirects {@link foldersOf}, and returns a function that ends this. */
export function useScratchCopy(next: NonNullable<typeof scratch>): () => void {
  scratch = next;
  return () => {
    scratch = undefined;
  };
}

/** Returns the path to show for a file in {@link Folders}. A temporary copy no longer exists after the command. */
export function lastingPath(path: string): string {
  return scratch && path.startsWith(scratch.copy + sep) ? scratch.project + path.slice(scratch.copy.length) : path;
}

export function foldersOf(project: string, lab: boolean): Folders {
  const place = scratch?.project === project ? scratch.copy : project;
  const root = lab ? join(place, ".orrery", "lab") : join(place, ".orrery");
  return {
    project,
    root,
    work: join(root, "work"),
    state: join(root, "state"),
  };
}
