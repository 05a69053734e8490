import { orrery } from "../../../config/command-name.ts";
import { sharedKey } from "../../../config/load.ts";
import { sharedStack } from "../../../program/names.ts";
import { type ImagesRequest, type RunRequest, UsageError } from "../../command-line/arguments.ts";
import { withChangedStackFiles } from "../../engine/work-copy.ts";
import type { RunOptions } from "../../progress/run-options.ts";
import { foldersOf, projectFolder } from "../../project/folders.ts";
import type { RunOutcome } from "../../summary/outcome.ts";
import { runRequest } from "../run.ts";

/**
 * Shows the boot images, or deletes those that neither a release nor a VM uses.
 * @throws ConfigError with all problems of the stack files, or UsageError if the stack has other changes, before anything
 * is deleted
 */
export async function runImages(
  { prune, ...request }: ImagesRequest,
  options: RunOptions,
): Promise<RunOutcome | undefined> {
  const status: RunRequest = { ...request, verb: "status", stacks: [sharedStack] };
  if (!prune) return runRequest(status, options);
  const up: RunRequest = { ...status, verb: "up", only: true, yes: true };
  const command = orrery("images --prune");
  const preview = await runRequest({ ...up, verb: "preview" }, options);
  if (!preview?.ok) return preview;
  if (preview.stacks.some(({ result }) => result === "planned")) {
    const deploy = orrery(`up ${sharedStack}`);
    throw new UsageError(
      `stack "${sharedStack}" has other changes, which would be deployed too; run \`${deploy}\` first`,
    );
  }
  const remove = (config: Record<string, unknown>) =>
    Object.assign(config[sharedKey] as object, { retiredImages: "remove" });
  return withChangedStackFiles(
    foldersOf(projectFolder(request), request.lab),
    { [sharedStack]: remove },
    (stackFiles) => runRequest(up, { ...options, command, stackFiles }),
  );
}
