import { enableCompileCache } from "node:module";
import { createInterface } from "node:readline/promises";
import { ConfigError } from "../config/problems.ts";
import { type CommandRequest, helpText, parseArguments, type RenderRequest, UsageError } from "./arguments.ts";
import type { RunOptions } from "./commands/context.ts";
import type { FleetOutcome } from "./outcome.ts";
import { stopOn } from "./stop.ts";

// Caches compiled code between runs. Only affects modules that are loaded later, which is most of the program.
enableCompileCache();

// A run continues after its terminal or pipe was closed.
for (const output of [process.stdout, process.stderr]) output.on("error", () => {});

const exitCodes = { ok: 0, failed: 1, wrong: 2 } as const;

async function main(argv: string[]): Promise<number> {
  try {
    const request = parseArguments(argv);
    if (!request) {
      process.stdout.write(`${helpText}\n`);
      return exitCodes.ok;
    }
    return request.verb === "render" ? await performRender(request) : await perform(request);
  } catch (error) {
    return report(error);
  }
}

async function perform(request: Exclude<CommandRequest, RenderRequest>): Promise<number> {
  // Imported on demand, so that help and errors are shown immediately.
  const { plainDisplay, terminalDisplay } = await import("./progress/display.ts");
  const { renderOutcome } = await import("./summary/outcome-text.ts");
  const terminal = process.stdout.isTTY && process.stdout.columns > 0 && !request.json;
  const log = request.json ? process.stderr : process.stdout;
  const screen = { notice: "", columns: () => process.stdout.columns };
  const print = (text: string) => {
    if (terminal) screen.notice = text;
    else process.stderr.write(`\n${text}\n`);
  };
  const options: RunOptions = {
    display: (stacks) => (terminal ? terminalDisplay(stacks, screen) : plainDisplay((line) => log.write(`${line}\n`))),
    stop: stopOn(process, process.stdin.isTTY || process.stderr.isTTY, print),
    confirm: request.lab ? undefined : confirmDestroy,
  };
  const outcome = await run(request, options, (step) => void log.write(`${step}\n`));
  if (!outcome) {
    process.stderr.write("nothing was destroyed\n");
    return exitCodes.failed;
  }
  const text = request.json
    ? `${JSON.stringify(outcome, undefined, 2)}\n`
    : `\n${renderOutcome(outcome, process.cwd())}`;
  await new Promise<void>((written) => process.stdout.write(text, () => written()));
  return outcome.ok ? exitCodes.ok : exitCodes.failed;
}

async function run(
  request: Exclude<CommandRequest, RenderRequest>,
  options: RunOptions,
  report: (step: string) => void,
): Promise<FleetOutcome | undefined> {
  switch (request.verb) {
    case "upgrade":
      return (await import("./commands/upgrade.ts")).runUpgrade(request, options, report);
    case "replace":
      return (await import("./commands/replace.ts")).runReplace(request, options);
    case "images":
      return (await import("./commands/images.ts")).runImages(request, options);
    default:
      return (await import("./run.ts")).runFleet(request, options);
  }
}

async function performRender(request: RenderRequest): Promise<number> {
  const { projectFolder } = await import("./folders.ts");
  const { renderedText, renderStack } = await import("./commands/render.ts");
  const rendered = renderStack(request, projectFolder(request));
  process.stdout.write(`${request.json ? JSON.stringify(rendered, undefined, 2) : renderedText(rendered)}\n`);
  return exitCodes.ok;
}

async function confirmDestroy(stacks: string[]): Promise<boolean> {
  if (!process.stdin.isTTY) {
    throw new UsageError("cannot ask for confirmation without a terminal; add --yes");
  }
  const prompt = createInterface({ input: process.stdin, output: process.stderr });
  const answer = await prompt.question(`This permanently destroys ${stacks.join(", ")}. Type "destroy" to continue: `);
  prompt.close();
  return answer.trim() === "destroy";
}

function report(error: unknown): number {
  if (error instanceof UsageError) {
    process.stderr.write(`error: ${error.message}\nsee npm run fleet -- --help\n`);
    return exitCodes.wrong;
  }
  if (error instanceof ConfigError) {
    process.stderr.write(`error: ${error.message}\nnothing was started\n`);
    return exitCodes.wrong;
  }
  process.stderr.write(`error: ${textOf(error)}\n`);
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
