/** Options of the commands that run the engine. */

import { featureNames } from "../../features.ts";
import { type EngineRequest, type RunRequest, UsageError, type Verb } from "../command-line/arguments.ts";
import { commonOptions, verbose, yesOption } from "../command-line/command.ts";

export const engineOptions = {
  parallel: { type: "string", value: "number", description: "number of clusters to process in parallel (default: 2)" },
  ...commonOptions,
} as const;

/** Scripts pass this option to commands that never ask. */
export const unusedYes = { type: "boolean", short: "y", hidden: true, description: "has no effect" } as const;

export const planOptions = {
  only: { type: "boolean", description: "use only the named stacks, and leave shared unchanged" },
  refresh: { type: "boolean", description: "compare the state with the running resources first, and skip no stack" },
  yes: yesOption,
  verbose,
} as const;

interface Given {
  names: string[];
  options: { lab: boolean; json: boolean; folder?: string; parallel?: string } & Partial<
    Record<"only" | "refresh" | "yes" | "exclusive" | "push" | "fail-on-refusal", boolean>
  >;
}

/** @throws UsageError if `--parallel` is not a positive number, `--only` has no stacks, or `--push` lacks its feature */
export function checkEngineOptions({ names, options: { parallel = "1", only, push } }: Given): void {
  if (!Number.isInteger(Number(parallel)) || Number(parallel) < 1) {
    throw new UsageError(`--parallel must be 1 or more, got "${parallel}"`);
  }
  if (only && names.length === 0) throw new UsageError("--only requires the names of stacks");
  if (push && !featureNames.includes("gitops")) throw new UsageError("--push requires the feature gitops");
}

export function engineRequest({ lab, json, folder, parallel = "2" }: Given["options"]): EngineRequest {
  return { lab, json, folder, parallel: Number(parallel) };
}

export function stackRequest(verb: Verb, { names, options }: Given): RunRequest {
  const { only = false, refresh = false, yes = false, exclusive } = options;
  const stacks = [...new Set(names)];
  return {
    ...engineRequest(options),
    verb,
    stacks,
    only,
    refresh,
    yes,
    ...(exclusive ? { exclusive } : {}),
    ...(options.push && { push: true }),
    ...(options["fail-on-refusal"] && { failOnRefusal: "all" }),
  };
}
