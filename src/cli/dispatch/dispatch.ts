import { readFileSync } from "node:fs";
import { join } from "node:path";
import { annotateErrorsIn, annotateProblems } from "../../config/annotations.ts";
import { commandName } from "../../config/command-name.ts";
import { ConfigError } from "../../config/problems.ts";
import { EncodingError } from "../../config/text-file.ts";
import { projectFolder } from "../../setup/places.js";
import { SetupError, SetupInterrupted } from "../../setup/run-quietly.ts";
import { deleteAbandonedFolders } from "../../util/abandoned-folders.ts";
import { withSourcePositions } from "../../util/source-positions.ts";
import { backendNote, NotDeployed } from "../backend/missing-stack.ts";
import { type EngineRequest, UsageError } from "../command-line/arguments.ts";
import { exitCodes } from "../command-line/command.ts";
import { printError } from "../command-line/screen-text.ts";
import { installLabPrograms, usesPlugins } from "../context/install-tools.ts";
import { prepare } from "../context/prepare.ts";
import { projectFolder as siteOf } from "../project/folders.ts";
import { explainedFileError } from "../project/unwritable.ts";
import { hintFor } from "../summary/failure.ts";
import { commandTable, internalCommands } from "./command-table.ts";
import { commandHelp, generalHelp, parseCall, splitCommand, unknownCommand } from "./parser.ts";
import { checkPulumiVariables } from "./pulumi-variables.ts";

/** Runs the command in the arguments of the program, reports its error, and returns the exit code. */
export async function dispatch(argv: string[]): Promise<number> {
  const { name = "", rest } = splitCommand(argv);
  if (name === "help") return dispatch([...rest, "--help"]);
  const entry = commandTable.get(name) ?? internalCommands.get(name);
  try {
    if (!entry) {
      if (rest.some((word) => /^(--?help|-h)$/.test(word))) return show(generalHelp());
      const asksForVersion = name === "" ? rest.some((word) => /^(--?version|-[vV])$/.test(word)) : name === "version";
      if (asksForVersion) return show(`${version()}\n`);
      throw unknownCommand(name, rest);
    }
    const command = await entry.load();
    const call = parseCall(name, command, rest);
    if (!call) return show(commandHelp(name, entry.summary, command));
    // The program and the commands that it starts read the variable, as they do with plain Pulumi.
    if (call.options.verbose) process.env.ORRERY_VERBOSE = "1";
    if (!command.passesOn && name !== "completion") checkPulumiVariables(name, call.options);
    if (name !== "completion") deleteAbandonedFolders();
    const request = call.options as Partial<EngineRequest>;
    // A host can have the name of a cluster.
    const stacks = /cluster|stack/.test(command.names ?? "") ? call.names : [];
    const tools = call.options["without-setup"] ? "installed" : command.tools;
    const run = async (): Promise<number> => {
      await prepare({ ...request, stacks }, tools, usesPlugins(name, call.names));
      if (request.lab && tools !== "installed") await installLabPrograms(name, request, stacks);
      if (command.readsProgram) {
        const { readProgram } = await import("../context/read-program.ts");
        await readProgram({ lab: false, ...request }, stacks, () => prepare({ ...request, stacks }));
      }
      return command.run(call).catch(async (error: unknown) => {
        if (error instanceof NotDeployed) error.message += await backendNote(siteOf(request), request.lab);
        throw error;
      });
    };
    if (!command.onlyReads?.(call)) return await run();
    return await (await import("../context/scratch-copy.ts")).withWritableFolders(request, run);
  } catch (error) {
    return report(explainedFileError(error), entry && name);
  }
}

function show(text: string): number {
  process.stdout.write(text);
  return exitCodes.ok;
}

function version(): string {
  return JSON.parse(readFileSync(join(projectFolder, "package.json"), "utf8")).version;
}

function report(error: unknown, command?: string): number {
  if (error instanceof UsageError) {
    printError(`${error.message}\nsee ${commandName()} ${command ? `${command} ` : ""}--help\n`);
    return exitCodes.wrong;
  }
  if (error instanceof SetupError) {
    process.stderr.write(`set-up: ${error.message}\n`);
    return error instanceof SetupInterrupted ? 130 : exitCodes.failed;
  }
  if (error instanceof ConfigError) {
    printError(`${error.message}\nnothing was started\n`);
    annotateProblems("error", error.problems);
    return exitCodes.wrong;
  }
  const text = textOf(error);
  const hint = hintFor([{ message: text }], error);
  printError(`${text}\n${hint ? `next: ${hint}, then run the command again\n` : ""}`);
  annotateErrorsIn(text);
  return error instanceof EncodingError ? exitCodes.wrong : exitCodes.failed;
}

/** Includes the stack trace for programming errors, for example in custom add-ons. */
function textOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const isProgrammingError =
    error instanceof TypeError || error instanceof ReferenceError || error instanceof RangeError;
  return isProgrammingError ? (withSourcePositions(error).stack ?? error.message) : error.message;
}
