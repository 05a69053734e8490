/** Gives the stack files that `init` has just written the newest patches. */

import { join } from "node:path";
import { orrery } from "../../config/command-name.ts";
import { readStackFiles, stackFileName } from "../../config/load.ts";
import { printable } from "../../config/printable.ts";
import { readText } from "../../config/text-file.ts";
import { messageOf } from "../../model/message.ts";
import { sharedStack } from "../../program/names.ts";
import { compare, type Outdated } from "./outdated.ts";
import { VersionSources } from "./sources.ts";

/**
 * Returns the lines to print. It never throws, because the site also works with the versions that it has.
 * @param deadline ends all requests
 */
export async function writeNewestPatches(
  project: string,
  deadline: AbortSignal = AbortSignal.timeout(10_000),
): Promise<string[]> {
  try {
    const { versions } = await update(project, new VersionSources(deadline));
    const unknown = versions.filter(({ status }) => status === "unknown");
    const raised = versions.filter(({ status, wanted, fits }) => status !== "unknown" && fits !== wanted);
    const lines = raised.map(({ name, fits }) => `  ${name} ${fits}`);
    if (lines.length > 0) lines.unshift(`${stackFileName(sharedStack)} has these newer patches:`);
    if (unknown.length > 0)
      lines.push(...failureLines(unknown.map(({ name }) => name).join(", "), unknown[0]?.reason ?? ""));
    return lines.length > 0 ? lines : ["The release has the newest patches that fit."];
  } catch (error) {
    return failureLines("the release", messageOf(error));
  }
}

async function update(project: string, sources: VersionSources): Promise<Outdated> {
  const files = readStackFiles(project);
  const stacks = Object.keys(files.clusters);
  const texts = [sharedStack, ...stacks].map((stack) => [stack, readText(join(project, stackFileName(stack)))]);
  // One source goes first. A DNS lookup cannot be aborted, so each one without an answer delays the end of the process.
  for (const release of Object.values(files.shared.releases)) await sources.talos(release);
  const survey = { project, files, stacks, deployed: new Map(), unreadable: new Map(), programs: [], sources };
  return compare(survey, Object.fromEntries(texts), "patches");
}

function failureLines(subject: string, reason: string): string[] {
  return [
    printable(`Could not look up the newest patches of ${subject}: ${reason}`),
    `To get them later, run: ${orrery("outdated --update patches")}`,
  ];
}
