import { enableCompileCache } from "node:module";
import { orrery } from "../config/command-name.ts";
import { ConfigError } from "../config/problems.ts";
import { SetupError } from "../tools/setup/run-quietly.js";
import {
  type CommandRequest,
  commandIn,
  helpText,
  parseArguments,
  type RenderRequest,
  UsageError,
} from "./command-line/arguments.ts";
import { commandHelp, exitCodes, parseCall } from "./command-line/command.ts";
import { commandTable } from "./command-line/command-table.ts";
import { installTools } from "./command-line/install-tools.ts";
import { projectFolder } from "./project/folders.ts";
import { remedyFor } from "./run/failure.ts";
import type { FleetOutcome } from "./run/outcome.ts";
import type { RunOptions } from "./run/work.ts";

// Caches compiled code between runs. Only affects modules that are loaded later, which is most of the program.
enableCompileCache();

// A run continues after its terminal or pipe was closed.
for (const output of [process.stdout, process.stderr]) output.on("error", () => {});

async function main(argv: string[]): Promise<number> {
  const [name, entry] = Object.entries(commandTable).find(([each]) => each === commandIn(argv)) ?? [];
  try {
    if (name && entry) {
      const command = (await entry.load()).default;
      const call = parseCall(name, command, argv);
      if (!call) return help(commandHelp(name, entry.summary, command));
      const { lab, folder } = call.options as { lab?: boolean; folder?: string };
      if (command.needsTools !== false) await installTools({ lab, folder, needsLogin: command.needsLogin });
      return await command.run(call);
    }
    const request = parseArguments(argv, commandTable);
    if (!request) return help(helpText(commandTable));
    if ("markdown" in request) return await (await import("./review/print.ts")).printReview(request);
    await installTools({ folder: request.folder, lab: request.verb === "render" || request.lab });
    return request.verb === "render" ? await performRender(request) : await perform(request);
  } catch (error) {
    return report(error, name);
  }
}

function help(text: string): number {
  process.stdout.write(`${text}\n`);
  return exitCodes.ok;
}

async function perform(request: Exclude<CommandRequest, RenderRequest>): Promise<number> {
  // Imported on demand, so that help and errors are shown immediately.
  const { openTerminal, printOutcome } = await import("./command-line/terminal.ts");
  const { options, log } = openTerminal(request);
  const outcome = await run(request, options, log);
  if (outcome) return printOutcome(outcome, request.json);
  process.stderr.write(`nothing was ${request.verb === "replace" ? "replaced" : "destroyed"}\n`);
  return exitCodes.failed;
}

async function run(
  request: Exclude<CommandRequest, RenderRequest>,
  options: RunOptions,
  report: (step: string) => void,
): Promise<FleetOutcome | undefined> {
  switch (request.verb) {
    case "upgrade":
      return (await import("./run/upgrade.ts")).runUpgrade(request, options, report);
    case "replace":
      return (await import("./run/replace.ts")).runReplace(request, options);
    case "images":
      return (await import("./run/images.ts")).runImages(request, options);
    default:
      return (await import("./run/run.ts")).runFleet(request, options);
  }
}

async function performRender(request: RenderRequest): Promise<number> {
  const { renderedText, renderStack } = await import("./render/render-stack.ts");
  const rendered = renderStack(request, projectFolder(request));
  process.stdout.write(`${request.json ? JSON.stringify(rendered, undefined, 2) : renderedText(rendered)}\n`);
  return exitCodes.ok;
}

function report(error: unknown, command?: string): number {
  if (error instanceof UsageError) {
    process.stderr.write(`error: ${error.message}\nsee ${orrery(command ? `${command} --help` : "--help")}\n`);
    return exitCodes.wrong;
  }
  if (error instanceof SetupError) {
    process.stderr.write(`set-up: ${error.message}\n`);
    return error.message === "interrupted" ? 130 : exitCodes.failed;
  }
  if (error instanceof ConfigError) {
    process.stderr.write(`error: ${error.message}\nnothing was started\n`);
    return exitCodes.wrong;
  }
  const text = textOf(error);
  const remedy = remedyFor([text]);
  process.stderr.write(`error: ${text}\n${remedy ? `next: ${remedy}, then run the command again\n` : ""}`);
  return exitCodes.failed;
}

/** Includes the stack trace for programming errors, for example in custom add-ons. */
function textOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const isProgrammingError =
    error instanceof TypeError || error instanceof ReferenceError || error instanceof RangeError;
  return isProgrammingError ? (error.stack ?? error.message) : error.message;
}

process.exitCode = await main(process.argv.slice(2));
