import type { StackFiles } from "../../config/load.ts";
import type { GitHistory } from "../../program/read/git-history.ts";
import type { ProjectRequest } from "../command-line/arguments.ts";
import { stackRecords } from "../conditions/stack-records.ts";
import { Engine } from "../engine/engine.ts";
import { copyStackFiles } from "../engine/work-copy.ts";
import { enterLab, joinLab, type LabSettings } from "../lab/enter-lab.ts";
import { foldersOf, projectFolder } from "../project/folders.ts";
import { writeObstacle } from "../project/unwritable.ts";

interface EngineOptions extends LabSettings {
  /** The lab builds its data center from them. Real hosts only need them with `pinsFiles`. */
  files?: StackFiles;
  /** Whether the program deploys `files`, even if they are edited meanwhile. @default false */
  pinsFiles?: boolean;
  /** The checkout that all stacks of the run share. @default read for each comparison */
  git?: GitHistory;
  /** Folder from which the stack files are copied. @default the project's folder */
  source?: string;
  /** Invalid stack files, whose earlier copies are used. @default none */
  skipped?: string[];
  /** Whether `work` changes nothing, so that it can also run inside `exec --lab`, which has the lab open. @default false */
  onlyReads?: boolean;
}

/**
 * Runs `work` with the stacks of a project, in its backend or in the lab. The backend is first contacted when `work`
 * reads a stack, so `work` can continue without it. Saves the copies of the states if one has changed, also after a failure.
 */
export async function withEngine<T>(
  request: ProjectRequest,
  { files, pinsFiles, git, source, skipped, onlyReads, ...settings }: EngineOptions,
  work: (engine: Engine) => Promise<T>,
): Promise<T> {
  const folders = foldersOf(projectFolder(request), request.lab);
  if (request.lab && !files) throw new TypeError("the lab needs the stack files");
  const joined = request.lab && onlyReads ? joinLab(folders) : undefined;
  const obstacle = joined ? undefined : writeObstacle(folders.work);
  if (obstacle) throw obstacle;
  if (!joined) copyStackFiles(folders, request.lab, source, skipped);
  const lab = joined ?? (request.lab && files ? await enterLab(folders, files, settings) : undefined);
  const engine = new Engine(folders, { lab, git, files: pinsFiles ? files : undefined });
  try {
    // `exec --lab` starts programs that read the states without the engine.
    if (lab) await engine.connect();
    return await work(engine);
  } finally {
    if (engine.changed.size > 0) for (const records of stackRecords()) await records.save?.(engine);
    await lab?.close();
  }
}
