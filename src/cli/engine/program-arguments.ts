/** Runs a site's program up to its `new Cluster`, to get the arguments. No resource of the cluster is registered. */
import { join } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { stackFileName } from "../../config/load.ts";
import { readText } from "../../config/text-file.ts";
import { messageOf } from "../../model/message.ts";
import { supplyConfig } from "../../operations/sdk-patches/mock-config.ts";
import { plainArguments, unknownArgument } from "../../program/cluster/arguments.ts";
import { type ClusterCall, commandRun } from "../../program/command-run.ts";
import { placeholderStart, programConfig } from "../../program/read/program-config.ts";
import { projectSettings } from "../project/project-settings.ts";
import type { EngineStack } from "./engine.ts";
import { importEntry } from "./entry.ts";
import { usesEsc } from "./stack-secrets.ts";

/** The cluster that a program defines for a stack. Without `arguments` and `problem`, it has no `Cluster` with arguments. */
export interface Reading {
  arguments?: unknown;
  /** Why the arguments are not known. */
  problem?: string;
  /** Whether the program is `certain` to fail in a deployment too, or that is `possible`. @default the mocks explain the problem */
  fault?: "certain" | "possible";
  /**
   * The settings that select the CI stage. They can be known even if the other arguments aren't, and are absent if they
   * may depend on a mocked value.
   */
  stage?: { purpose?: string; after?: string };
  /** Whether the program can define something else with its secrets, its providers and the states. @default false */
  needsEngine?: boolean;
}

const stop = "stopped after reading the arguments of Cluster";

/** Reads the arguments with mocks, which need no backend and no tools. They take over the process. */
export async function readWithMocks(project: string, stack: string): Promise<Reading> {
  const name = String(projectSettings(project).name ?? "orrery");
  let hasGuessed = usesEsc(readText(join(project, stackFileName(stack))));
  // In a preview, all outputs that the mocks leave out are unknown. Provider functions and resource reads can't return
  // an unknown, so their mocked results count as guesses.
  const mocks: pulumi.runtime.Mocks = {
    newResource({ id }) {
      if (id) hasGuessed = true;
      return { id: undefined, state: {} };
    },
    call() {
      hasGuessed = true;
      return {};
    },
  };
  supplyConfig(mocks, () => programConfig(project, stack, name));
  await pulumi.runtime.setMocks(mocks, name, stack, true, "organization");
  await pulumi.runtime.runInPulumiStack(async () => undefined);
  const reading = await read(project, () => hasGuessed);
  const hasSecret = JSON.stringify(reading.arguments ?? null).includes(placeholderStart);
  return { ...reading, needsEngine: reading.needsEngine !== false && (hasGuessed || hasSecret || !!reading.problem) };
}

/** Reads the arguments in a preview, which ends as soon as they are known. */
export async function readWithEngine(stack: EngineStack): Promise<Reading> {
  let reading: Reading | undefined;
  const program = async (): Promise<never> => {
    reading = await read(stack.engine.folders.project);
    // Fail on purpose. If the program succeeded without resources, the engine would plan to delete the cluster.
    throw new pulumi.RunError(stop);
  };
  const failure = await (await stack.stack()).preview({ program, color: "never" }).catch(messageOf);
  return reading ?? { problem: String(failure) };
}

/** @param hasGuessed returns whether the program has so far got a value that a deployment wouldn't give it */
async function read(project: string, hasGuessed = () => false): Promise<Reading> {
  let stage: Reading["stage"];
  let main: (() => unknown) | undefined;
  try {
    main = await importEntry(project);
    if (!main) {
      const problem = "its entry point must export a function that creates the Cluster";
      return { problem, fault: "certain", needsEngine: false };
    }
    const { name, args } = (await firstCall(project, main)) ?? {};
    if (name === undefined || !args) return {};
    const { purpose, after } = args as Record<string, unknown>;
    const wasGuessed = hasGuessed();
    const known = (await plainArguments(name, { purpose, after })) as Reading["stage"];
    // A wrong guess would deploy production without an approval. Later guesses only reach outputs and promises.
    const isPlain = [purpose, after].every((each) => typeof each !== "object" && typeof each !== "function");
    if (!(isPlain ? wasGuessed : hasGuessed())) stage = known;
    return { arguments: await plainArguments(name, args), stage };
  } catch (error) {
    const problem = messageOf(error);
    const lacksValue =
      hasGuessed() || [unknownArgument.message, placeholderStart].some((text) => problem.includes(text));
    return { problem, stage, ...(!(main && lacksValue) && { fault: "certain" }) };
  }
}

/** Returns the program's call of `Cluster` or `program`; undefined if it has none. */
function firstCall(project: string, main: () => unknown): Promise<ClusterCall | undefined> {
  const { promise, resolve } = Promise.withResolvers<ClusterCall>();
  const stopAt = (call: ClusterCall): never => {
    resolve(call);
    throw new pulumi.RunError(stop);
  };
  const options = { folder: project, mode: { kind: "up" }, caller: {} } as const;
  const run = { project, options, isStarted: false, stopAt };
  return Promise.race([promise, commandRun.run(run, async () => void (await main()))]);
}
