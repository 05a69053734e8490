/**
 * Decides which settings to use for a neighbor (another cluster of the site) whose stack file is invalid. Both the
 * commands and the program use it.
 */
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { checkFile, sharedFile } from "../../config/check-file.ts";
import type { ClusterConfig } from "../../config/cluster.ts";
import { checkStackFiles, clusterStacksIn, stackFileName } from "../../config/load.ts";
import type { Problem } from "../../config/problems.ts";
import { sharedStack } from "../names.ts";

interface FileFolders {
  /** Folder with the stack files. */
  project: string;
  /** Folder with the copies that earlier commands have left on this machine. */
  work: string;
}

/**
 * Why a command reads the files: only to `read` them, or to `rescue` a cluster by running its program. A conflict with
 * a neighbor still stops a rescue.
 */
export type Purpose = "read" | "rescue";

type CheckedFiles = ReturnType<typeof checkStackFiles> & {
  /** Problems of other clusters, which don't stop the command. */
  ignored: Problem[];
};

/**
 * Like `checkStackFiles`, but only the files of `stacks` and `shared` must be valid. A neighbor with an invalid file
 * gets its settings from an earlier copy, or from the valid part of the file. Without either, it is left out.
 */
export function checkOwnFiles(
  folders: FileFolders,
  stacks: readonly string[],
  purpose: Purpose,
  given?: Parameters<typeof checkStackFiles>[1],
): CheckedFiles {
  const checked = checkStackFiles(folders.project, given);
  const { shared, clusters, problems } = checked;
  if (!shared || problems.length === 0) return { ...checked, ignored: [] };
  const neighbors = clusterStacksIn(folders.project).filter((stack) => !stacks.includes(stack));
  const problemsIn = (file: string) => checkFile(join(folders.project, file), file).problems;
  const ownFiles = [sharedFile, ...stacks.map(stackFileName)];
  const isOwn = (problem: Problem): boolean => {
    const { file = sharedFile, path, value } = problem;
    // Blame the neighbor if `after` or `netboot` is only reported because it names a neighbor with an unreadable file.
    const namesNeighbor = /\b(after|netboot)\b/.test(path) && neighbors.includes(String(value));
    return ownFiles.includes(file) && (problemsIn(file).includes(problem) || !namesNeighbor);
  };
  const invalid = neighbors.filter((stack) => problemsIn(stackFileName(stack)).length > 0);
  const versions = invalid.map((stack) => ({
    stack,
    copy: validVersion(folders, stackFileName(stack))?.cluster,
    validPart: clusters[stack],
  }));
  const isNeeded = (neighbor: Versions) => stacks.some((stack) => needsFile(clusters[stack], neighbor));
  if (purpose === "rescue" && versions.some(isNeeded)) return { ...checked, ignored: [] };
  for (const neighbor of versions) {
    // `shared` deletes the images that no cluster needs. Leave the neighbor out, so that `shared` reads its state
    // instead of outdated settings.
    const isDeployingShared = purpose === "rescue" && stacks.includes(sharedStack);
    const config = isDeployingShared ? undefined : settingsFor(purpose, neighbor);
    if (config) clusters[neighbor.stack] = config;
    else delete clusters[neighbor.stack];
  }
  return { ...checked, problems: problems.filter(isOwn), ignored: problems.filter((problem) => !isOwn(problem)) };
}

/** The known versions of an invalid file. */
interface Versions {
  /** The version that an earlier command has left on this machine, which can be months old. */
  copy?: ClusterConfig;
  /** The file without its mistakes; undefined if it cannot be parsed. */
  validPart?: ClusterConfig;
}

/**
 * Selects the version of a neighbor's settings. A rescue prefers the valid part of the current file to an outdated
 * copy, because it also deploys its own cluster's pending edits, which must not conflict with the neighbor.
 */
function settingsFor(purpose: Purpose, neighbor: Versions): ClusterConfig | undefined {
  return purpose === "read" || isCurrent(neighbor) ? neighbor.copy : (neighbor.validPart ?? neighbor.copy);
}

/** Returns whether the copy has the same machines and addresses as the file. */
function isCurrent({ copy, validPart }: Versions): boolean {
  const keys = [
    "id",
    "name",
    "release",
    "network",
    "controlPlanes",
    "workers",
    "overrides",
    "metal",
    "downstream",
  ] as const;
  return Boolean(copy && validPart && keys.every((key) => isDeepStrictEqual(copy[key], validPart[key])));
}

/**
 * Returns whether a cluster can't be planned without the neighbor's file. Tinkerbell boots the machines of other
 * stacks, and the VM templates of downstream clusters depend on those of other stacks.
 */
function needsFile(own: ClusterConfig | undefined, neighbor: Versions): boolean {
  return own?.addons.tinkerbell ? !isCurrent(neighbor) : Boolean(own?.downstream && !neighbor.copy);
}

/** Returns a stack file if it is valid, or else its valid copy; undefined without either. */
export function validVersion({ project, work }: FileFolders, file: string): ReturnType<typeof checkFile> | undefined {
  for (const path of [join(project, file), join(work, file), join(work, `${file}.aside`)]) {
    const version = checkFile(path, file);
    if (version.problems.length === 0) return version;
  }
  return undefined;
}
