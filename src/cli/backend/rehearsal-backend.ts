/**
 * Gives a recovery rehearsal its own file backend, whichever backend the site configures. The backend's folder also
 * marks the Git clone as a rehearsal.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { parseDocument } from "yaml";
import { rehearsalFolder, rehearsalVariable } from "../../operations/snapshots/rehearsal.ts";
import { siteFolder } from "../../setup/places.js";
import { foldersOf } from "../project/folders.ts";

interface Place {
  folder?: string;
  lab?: boolean;
}

export function isRehearsalClone(place: Place): boolean {
  return existsSync(folderOf(place));
}

/** Makes this process and its children part of the clone's rehearsal, if it has one. */
export function continueRehearsal(place: Place): void {
  if (isRehearsalClone(place)) enterRehearsal(place);
}

export function enterRehearsal(place: Place): void {
  process.env[rehearsalVariable] = "1";
  // The lab of each clone has its own backend.
  if (!place.lab) process.env.PULUMI_BACKEND_URL = pathToFileURL(folderOf(place)).href;
}

/** Marks the clone as a rehearsal for all later commands. */
export function markRehearsal(place: Place): void {
  mkdirSync(folderOf(place), { recursive: true, mode: 0o700 });
  if (!place.lab) redirectPulumi(place.folder ?? siteFolder() ?? ".");
}

/** Returns `backend.url` from before the rehearsal, which identifies the site and its passphrase; undefined in another clone. */
export function productionBackendOf(project: string): string | undefined {
  return existsSync(recordOf(project)) ? readFileSync(recordOf(project), "utf8") : undefined;
}

/** `pulumi refresh` and `pulumi state` don't run the program, so only the project file can keep them from production. */
function redirectPulumi(project: string): void {
  const file = join(project, "Pulumi.yaml");
  if (!existsSync(file)) return;
  const settings = parseDocument(readFileSync(file, "utf8"));
  if (!existsSync(recordOf(project)))
    writeFileSync(recordOf(project), String(settings.getIn(["backend", "url"]) ?? ""));
  const backend = settings.createNode({ url: pathToFileURL(folderOf({ folder: project })).href });
  backend.commentBefore = " This clone is a rehearsal. Never commit this line.";
  settings.set("backend", backend);
  writeFileSync(file, settings.toString({ lineWidth: 0 }));
}

function recordOf(project: string): string {
  return join(folderOf({ folder: project }), "production-backend");
}

function folderOf({ folder = siteFolder() ?? ".", lab = false }: Place): string {
  return join(foldersOf(resolve(folder), lab).root, rehearsalFolder);
}
