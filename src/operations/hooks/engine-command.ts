/**
 * Reads the command line of the Pulumi engine that runs this program, because Pulumi tells a program neither its verb
 * nor its flags. This file only exposes the parsed result, because the command line can contain secrets.
 */
import * as pulumi from "@pulumi/pulumi";
import { type EngineCommand, engineCommandOf } from "../../model/engine-command.ts";
import { flagValue, hasUnclearVerb, pulumiArguments } from "../../model/pulumi-arguments.ts";
import { ancestorRunning, type CommandLine, childrenRunning } from "../../util/related-processes.ts";
import { isMocked } from "../sdk-patches/mock-monitor.ts";
import { inlineRun } from "../sdk-patches/run-store.ts";

/**
 * Number of ancestor processes that are searched for the engine. The language host and a package manager can be in
 * between, and a `pulumi` further up runs another program.
 */
const generations = 3;

const ofRuns = new WeakMap<object, EngineCommand>();

/** Returns the engine's command for the current run. Must be called by the program, because a hook has no run. */
export function engineCommand(): EngineCommand {
  const run = pulumi.runtime.getMonitor();
  if (!run || isMocked()) return engineCommandOf();
  const command = ofRuns.get(run) ?? commandIn(inlineRun() ? inlineEngine() : ancestorRunning("pulumi", generations));
  ofRuns.set(run, command);
  return command;
}

function commandIn(line: CommandLine | undefined): EngineCommand {
  const isClear = line && !(line.isSplit && hasUnclearVerb(line.args));
  return engineCommandOf(isClear ? line.args : undefined, line?.env ?? process.env);
}

/**
 * The Automation API starts the engine of an inline program as a child. Returns that child's command line; undefined if
 * the stack has several engines, which can't be told apart.
 */
function inlineEngine(): CommandLine | undefined {
  const engines = childrenRunning("pulumi").filter(({ args }) => {
    const call = pulumiArguments(args);
    return call.flags.client && flagValue(call, "stack", {})?.split("/").at(-1) === pulumi.getStack();
  });
  return engines.length === 1 ? engines[0] : undefined;
}
