import { ConfigError } from "../../config/problems.ts";
import type { ProjectRequest } from "../command-line/arguments.ts";
import type { Engine } from "../engine/engine.ts";
import { foldersOf, projectFolder } from "../project/folders.ts";
import { usableFiles } from "../project/usable-files.ts";
import { withEngine } from "./with-engine.ts";

/** Opens the engine for work on the states, which errors in stack files must not prevent. */
export function withSite<T>(request: ProjectRequest, work: (engine: Engine) => Promise<T>): Promise<T> {
  const { shared, clusters, skipped, problems } = usableFiles(foldersOf(projectFolder(request), request.lab));
  if (request.lab && !shared) throw new ConfigError(problems);
  return withEngine(request, { files: shared && { shared, clusters }, skipped }, work);
}
