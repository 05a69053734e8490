import type { StackFiles } from "../../config/load.ts";
import { resolveBackend } from "../backend/relative-paths.ts";
import type { Place } from "../command-line/arguments.ts";
import { openLabSession } from "../lab/session.ts";
import { foldersOf, projectFolder } from "../project/folders.ts";
import { Engine, type EngineEnvironment } from "./engine.ts";
import { copyStackFiles } from "./work-copy.ts";

interface EngineOptions extends NonNullable<Parameters<typeof openLabSession>[2]> {
  /** The lab builds its data center from them. Real hosts do not need them. */
  files?: StackFiles;
  /** Invalid stack files, whose earlier copies are used. @default none */
  skipped?: string[];
}

/**
 * Runs `work` with the stacks of a project, in its backend or in the lab. The backend is first contacted when `work`
 * reads a stack, so `work` can continue without it.
 */
export async function withEngine<T>(
  place: Place,
  { files, skipped, ...mishaps }: EngineOptions,
  work: (engine: Engine) => Promise<T>,
): Promise<T> {
  const folders = foldersOf(projectFolder(place), place.lab);
  if (place.lab && !files) throw new TypeError("the lab needs the stack files");
  copyStackFiles(folders, place.lab, folders.project, skipped);
  const lab = place.lab && files ? await openLabSession(folders, files, mishaps) : undefined;
  let resolved: Promise<void> | undefined;
  async function environment(): Promise<EngineEnvironment> {
    if (lab) return lab;
    resolved ??= resolveBackend(folders);
    await resolved;
    return { env: {} };
  }
  try {
    return await work(new Engine(folders, environment, { unprotected: place.lab }));
  } finally {
    await lab?.close();
  }
}
