import type { ProjectRequest } from "../command-line/arguments.ts";
import type { RunOptions } from "../progress/run-options.ts";
import { foldersOf, projectFolder } from "../project/folders.ts";
import { usableFiles } from "../project/usable-files.ts";
import { NotConfirmed } from "./not-confirmed.ts";

/**
 * Asks for confirmation in a command that doesn't run Pulumi's engine, unless the site sets `confirm: false`.
 * @throws NotConfirmed
 */
export async function confirmCommand(
  request: ProjectRequest & { yes?: boolean },
  { ask }: RunOptions,
  lines: string[],
): Promise<void> {
  if (!ask || request.yes) return;
  const { shared } = usableFiles(foldersOf(projectFolder(request), request.lab));
  if (shared?.confirm !== false && !(await ask(lines))) throw new NotConfirmed();
}
