/** Context of the hints in `command-name.ts`: the user's command line, and the stack that a message is about. */

import { AsyncLocalStorage } from "node:async_hooks";
import type { Position } from "./problem.ts";

/** How the user has called the Orrery CLI. */
export interface Invocation {
  lab: boolean;
  /** Value of `--folder`, as one word of a shell command. @default none */
  folder?: string;
  /** The only cluster that the command can be about. @default unknown */
  cluster?: string;
  /** Tools that the user's shell lacks, or that need the settings of the site. @default none */
  execTools?: string[];
  /** Used to find the line and column of a problem. @default messages have no lines and columns */
  site?: HintedSite;
}

/** Location of the user's stack files, which a run can read as copies. Both paths are absolute. */
interface HintedSite {
  folder: string;
  /** The user's working directory. Pulumi does not tell it to a program. @default unknown */
  cwd?: string;
}

interface HintedStack {
  name: string;
  /**
   * Whether its cluster is defined by the arguments of `Cluster` in a program. @default true if its stack file has no
   * cluster
   */
  hasArguments?: boolean;
  /** Location of its stack file. @default that of the enclosing `aboutStack` call */
  site?: HintedSite;
  /** Position at which the program creates its `Cluster`. @default that of the enclosing `aboutStack` call */
  call?: Position;
  /** Whether the current run deploys another stack, and only checks this stack's settings. @default false */
  isForeign?: boolean;
}

/** The invocation is kept in an environment variable, so that programs started by Pulumi or `exec` inherit it. */
const variable = "ORRERY_HINTS";

/** The current stack is tracked per async context, because several stacks can run in one process. */
const stacks = new AsyncLocalStorage<HintedStack | undefined>();

let lacksCluster: ((stack: string) => boolean) | undefined;

/**
 * Stores how the user has called the Orrery CLI.
 * @param isLeftToProgram returns whether the file of a stack has no cluster
 */
export function setInvocation(value: Invocation | undefined, isLeftToProgram?: (stack: string) => boolean): void {
  if (value) process.env[variable] = JSON.stringify(value);
  else delete process.env[variable];
  lacksCluster = isLeftToProgram;
}

/** Returns how the user has called the Orrery CLI; undefined if they have called Pulumi directly. */
export function invocation(): Invocation | undefined {
  const text = process.env[variable];
  return text ? JSON.parse(text) : undefined;
}

/** Runs `work`. The hints that it creates refer to this stack. */
export function aboutStack<T>(stack: HintedStack, work: () => T): T {
  const { site, call } = stacks.getStore() ?? {};
  return stacks.run({ site, call, ...stack }, work);
}

/** Runs `work`, which checks the settings of a stack, possibly while another stack is being deployed. */
export function aboutSettingsOf<T>(name: string, work: () => T): T {
  const current = stacks.getStore();
  return current?.name === name ? work() : aboutStack({ name, isForeign: current !== undefined }, work);
}

/** Returns whether hints are about another stack than that of the run. */
export function isAboutOtherStack(): boolean {
  return stacks.getStore()?.isForeign === true;
}

/**
 * Binds a Pulumi resource hook to the current stack, because Pulumi calls hooks outside the program's async context.
 */
export function aboutThisStack<A extends unknown[], R>(work: (...args: A) => R): (...args: A) => R {
  const stack = stacks.getStore();
  return (...args) => stacks.run(stack, work, ...args);
}

/** Returns the stack that hints are about. Commands need the stack's name, which can differ from the cluster's. */
export function hintedStack(fallback = "<stack>"): string {
  return stacks.getStore()?.name ?? fallback;
}

/** Returns the site that messages are about; undefined outside of a command or a program. */
export function hintedSite(): HintedSite | undefined {
  return invocation()?.site ?? stacks.getStore()?.site;
}

/** Returns where the program has created the `Cluster` that messages are about. */
export function hintedCall(): Position | undefined {
  return stacks.getStore()?.call;
}

/** Returns whether a `Cluster` with arguments defines a stack. @param stack @default the one that hints are about */
export function hasArguments(stack: string | undefined = stacks.getStore()?.name): boolean {
  if (stack === undefined) return false;
  const current = stacks.getStore();
  return (current?.name === stack ? current.hasArguments : undefined) ?? lacksCluster?.(stack) ?? false;
}
