/** Writes the files that a site lacks, and prints what it has done. */

import { existsSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import { readText } from "../../config/text-file.ts";
import { inTests } from "../../setup/in-tests.ts";
import { writeAtomically } from "../../util/write-atomically.ts";
import { fileBackend } from "../backend/cli.ts";
import { createLocalBackend, newBackendUrl } from "../backend/local-backend.ts";
import { backendUrl, hasLogin } from "../backend/login.ts";
import { exitCodes } from "../command-line/command.ts";
import { withDialog } from "../command-line/dialog.ts";
import { localPackageProblem } from "../project/local-package.ts";
import { projectSettings } from "../project/project-settings.ts";
import { authoritiesFile, saveToken, tokensFile } from "../project/saved-access.ts";
import { checkFolder, hasStackFiles } from "./checks.ts";
import { missingIgnores, moduleManifest, textOf } from "./existing-project.ts";
import type { NewSite } from "./interview.ts";
import { type Files, projectName } from "./new-site.ts";
import { labSteps, nextSteps } from "./next-steps.ts";
import { hasUntestedSdk, installTestedSdk, missingNpmSettings, withPinnedSdk } from "./npm-settings.ts";
import type { InitOptions } from "./options.ts";
import { completedRenovateFile, renovateFiles } from "./renovate.ts";
import { askForSite } from "./starts.ts";
import { teamBackend, teamBackendText } from "./team-backend.ts";
import { entryText, projectText, typeScriptText } from "./templates.ts";
import { placeNotes, type WorkflowPlace, workflowPlace } from "./workflow-place.ts";
import { githubWorkflows, withoutPins, withSiteSecrets } from "./workflows.ts";

/**
 * @param writeNewestPatches updates the versions of a new site, and returns lines for the user
 * @returns the exit code
 */
export async function writeSite(
  folder: string,
  options: InitOptions,
  writeNewestPatches: () => Promise<string[]>,
): Promise<number> {
  checkFolder(folder, options);
  const isExisting = hasStackFiles(folder);
  const project = projectName(folder, options.name, isExisting);
  const teamUrl = teamBackend(options.backend);
  const repository = options.ci && (await workflowPlace(folder));
  const manifest = withPinnedSdk(folder, moduleManifest(folder));
  const replacesSdk = !existsSync(join(folder, "Pulumi.yaml")) && hasUntestedSdk(folder);

  const site = isExisting
    ? undefined
    : await withDialog(asksQuestions(options), (dialog) => askForSite(folder, options, dialog));
  const url = needsLocalBackend(folder, options, site) ? newBackendUrl(project) : undefined;
  if (url) createLocalBackend(url);
  const workflows = repository ? workflowFiles(folder, repository, site) : {};
  const lines = [
    ...writeMissing(folder, {
      "Pulumi.yaml": projectText(project, url) + teamBackendText(teamUrl),
      "index.ts": entryText,
      "tsconfig.json": typeScriptText,
      ...site?.files,
      ...renovateFiles(folder),
      ...workflows,
    }),
    ...amend(folder, ".gitignore", missingIgnores(folder, teamUrl, site?.ignored), "a"),
    ...amend(folder, "package.json", manifest, "w"),
    ...amend(folder, ".npmrc", missingNpmSettings(folder), "a"),
    ...saveAccess(folder, site),
  ];
  // After all files: npm needs `.npmrc`, and an interruption must not lose a new token.
  if (replacesSdk) lines.push(...(await installTestedSdk(folder)));
  // The release of a running cluster must have the versions of its nodes.
  const getsPatches = site !== undefined && !site.toImport && !process.env[inTests];
  if (getsPatches) lines.push("", ...(await writeNewestPatches()));
  const local = localPackageProblem(folder);
  if (local) lines.push("", `warning: ${local.message}; ${local.hint}`);
  if (site && options.lab) lines.push(...labSteps(folder, site));
  else if (site || url) lines.push(...nextSteps(folder, site));
  if (repository) lines.push(...workflowNotes(folder, repository, workflows));
  process.stdout.write(`${lines.join("\n")}\n`, () => {
    // Exit explicitly, because an aborted request keeps its connection to an unresponsive proxy open, and the process
    // alive.
    if (getsPatches) setTimeout(() => process.exit(), 500).unref();
  });
  return exitCodes.ok;
}

function asksQuestions({ yes }: InitOptions): boolean {
  return process.stdin.isTTY && !yes;
}

function needsLocalBackend(folder: string, options: InitOptions, site: NewSite | undefined): boolean {
  if (options.backend) return options.backend === "local";
  if (!site || options.ci || options.lab || existsSync(join(folder, "Pulumi.yaml"))) return false;
  // A script can log in after `init`, and a backend in the project file would override that. The home folder of
  // a CI job is often deleted with the job.
  const isUser = asksQuestions(options) || (site.isConnected && !process.env.CI);
  return isUser && !backendUrl(folder) && !hasLogin(folder);
}

function workflowFiles(folder: string, repository: WorkflowPlace & { root: string }, site: NewSite | undefined): Files {
  const sharedText = site?.files["Pulumi.shared.yaml"] ?? textOf(join(folder, "Pulumi.shared.yaml"));
  const generated = Object.entries(withSiteSecrets(githubWorkflows(undefined, repository), sharedText));
  return Object.fromEntries(generated.map(([file, text]) => [relative(folder, join(repository.root, file)), text]));
}

/** Returns a line for each file. Of the existing ones, it only extends `renovate.json`. */
function writeMissing(folder: string, files: Files): string[] {
  const rules = completedRenovateFile(folder);
  return Object.entries(files).flatMap(([file, text]) => {
    if (file === "renovate.json" && rules) return amend(folder, file, rules, "w");
    if (existsSync(join(folder, file))) return `kept     ${file}`;
    writeAtomically(join(folder, file), text);
    return `created  ${file}`;
  });
}

function saveAccess(folder: string, site: NewSite | undefined): string[] {
  const lines = amend(folder, authoritiesFile, site?.authorities, "a");
  const tokens = Object.entries(site?.tokens ?? {});
  for (const [variable, token] of tokens) saveToken(folder, variable, token);
  return tokens.length > 0 ? [...lines, `created  ${tokensFile}`] : lines;
}

function workflowNotes(folder: string, repository: WorkflowPlace, workflows: Files): string[] {
  const lines = ["", "The workflows need a runner, secrets and environments: node_modules/orrery/docs/ci.md"];
  if (fileBackend(String(projectSettings(folder).backend?.url), folder)) {
    lines.push("They cannot reach the state on this machine, so move it first: node_modules/orrery/docs/state.md");
  }
  lines.push(...placeNotes(repository, folder));
  if (Object.entries(workflows).some(([file, text]) => withoutPins(readText(join(folder, file))) !== text)) {
    lines.push(
      "The kept workflows differ from those of this version: node_modules/orrery/docs/update-orrery.md#update-the-workflows",
    );
  }
  return lines;
}

/** Writes into a file instead of replacing it, so that it keeps its mode and its links. Returns a line if it has. */
function amend(folder: string, file: string, text: string | undefined, flag: "a" | "w"): string[] {
  if (!text) return [];
  const verb = existsSync(join(folder, file)) ? "changed" : "created";
  writeFileSync(join(folder, file), text, { flag });
  return [`${verb}  ${file}`];
}
