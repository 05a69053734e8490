/** The parts of `backup` and `drill` that concern the recovery file. */
import { resolve } from "node:path";
import type { ProjectRequest } from "../../../cli/command-line/arguments.ts";
import { withSite } from "../../../cli/context/with-site.ts";
import { foldersOf, projectFolder } from "../../../cli/project/folders.ts";
import { usableFiles } from "../../../cli/project/usable-files.ts";
import { messageOf } from "../../../model/message.ts";
import { openRecoveryFile } from "./recovery-file/open.ts";
import { saveInBucket, saveInPath } from "./recovery-file/save.ts";
import { recoveryStatus } from "./recovery-file/status.ts";
import { readIdentities } from "./snapshot-source.ts";

export interface SaveRequest extends ProjectRequest {
  /** @default the site's bucket */
  to?: string;
  /** For `to`. @default that of the site */
  publicKey?: string;
  acceptsStates?: boolean;
}

/** Returns the location of the new file; undefined if the site has no bucket, or no deployed stack. */
export function saveRecoveryFile({
  to,
  publicKey,
  acceptsStates,
  ...request
}: SaveRequest): Promise<string | undefined> {
  // The lab changes the working directory.
  const path = to && resolve(to);
  return withSite(request, (engine) =>
    path ? saveInPath(engine, path, publicKey) : saveInBucket(engine, { isRequested: true, acceptsStates }),
  );
}

/** Without the setting, problems of the file are warnings, because scripts rely on the exit code for the snapshot. */
export function hasSiteBackup(request: ProjectRequest): boolean {
  return usableFiles(foldersOf(projectFolder(request), request.lab)).shared?.backup !== undefined;
}

interface DrilledFile {
  /** @default no file was opened */
  location?: string;
  stacks?: string[];
  warning?: string;
  error?: string;
}

/** Opens the latest file like `recover`. */
export function drillRecoveryFile(request: ProjectRequest & { key?: string }): Promise<DrilledFile> {
  const cwd = process.cwd();
  const severity = hasSiteBackup(request) ? "error" : "warning";
  return withSite(request, async (engine) => {
    const { location, problem } = await recoveryStatus(engine);
    const text = problem && `${problem.message}; ${problem.fix}`;
    const finding = text ? { [severity]: text } : {};
    if (!location) return finding;
    const identities = readIdentities(request.key && resolve(cwd, request.key));
    const { stacks } = await openRecoveryFile(engine, { from: location, cwd, identities });
    return { location, stacks: Object.keys(stacks), ...finding };
  }).catch((error: unknown) => ({ [severity]: messageOf(error) }));
}

export function drilledFileLines({ location, stacks = [], warning, error }: DrilledFile): string[] {
  if (error) return [`recovery file: failed: ${error}`];
  return [
    ...(location ? [`recovery file: opened ${location}, with the states of ${stacks.join(", ")}`] : []),
    ...(warning ? [`warning: ${warning}`] : []),
  ];
}
