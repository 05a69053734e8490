/** Checks that `init` runs before it asks a question or writes a file. */
import { existsSync, statSync } from "node:fs";
import { join } from "node:path";
import { orrery } from "../../config/command-name.ts";
import { stackFilesIn } from "../../config/load.ts";
import { shellWord } from "../../model/shell-word.ts";
import { UsageError } from "../command-line/arguments.ts";
import { questions } from "./answers.ts";
import { moduleManifest, requireLocalState, requireNodeProject } from "./existing-project.ts";
import { projectName } from "./new-site.ts";
import { givenOptions, type InitOptions } from "./options.ts";
import { permanentQuestions } from "./permanent-choices.ts";
import { givenStart, startOptions } from "./starts.ts";
import { teamBackend } from "./team-backend.ts";

/** @throws UsageError if the options do not fit the folder, or if `init` would break a project in it */
export function checkFolder(folder: string, options: InitOptions): void {
  if (existsSync(folder) && !isFolder(folder)) {
    throw new UsageError(`${options.folder ? `--folder ${options.folder}` : folder} is not a folder`);
  }
  requireNodeProject(folder);
  const [{ keys: [key] = [], file } = {}] = ineffectiveOptions(folder, options);
  const hint = file === "Pulumi.yaml" ? "" : "; edit the stack files, or start a new site in an empty folder";
  if (key && options.talosconfig && file !== "Pulumi.yaml") {
    const command = orrery(`import <name> --talosconfig ${shellWord(options.talosconfig)}`);
    throw new UsageError(`this site already has ${file}; to add the running cluster to it, run ${command}`);
  }
  if (key) throw new UsageError(`--${key} has no effect, because ${file} exists${hint}`);
  givenStart(options);
  teamBackend(options.backend);
  if (options.backend === "local") requireLocalState(folder, options.ci !== undefined);
  projectName(folder, options.name, false);
  moduleManifest(folder);
}

/** Returns the given options that only affect files which exist already. */
export function ineffectiveOptions(folder: string, options: InitOptions): { keys: string[]; file: string }[] {
  const given = givenOptions(options);
  const interviewOptions = [...new Set([...Object.keys({ ...questions, ...permanentQuestions }), ...startOptions()])];
  const groups = [
    { all: interviewOptions, file: firstStackFile(folder) },
    { all: ["name", "backend"], file: existsSync(join(folder, "Pulumi.yaml")) ? "Pulumi.yaml" : undefined },
  ];
  return groups.flatMap(({ all, file }) => {
    const keys = all.filter((key) => given.includes(key));
    return file && keys.length > 0 ? { keys, file } : [];
  });
}

export function hasStackFiles(folder: string): boolean {
  return firstStackFile(folder) !== undefined;
}

function firstStackFile(folder: string): string | undefined {
  return isFolder(folder) ? stackFilesIn(folder)[0] : undefined;
}

function isFolder(path: string): boolean {
  return existsSync(path) && statSync(path).isDirectory();
}
