/** Requests that command lines describe. */

import { ConfigError } from "../../config/problems.ts";
import { EncodingError } from "../../config/text-file.ts";
import type { FailingRefusals } from "../../model/preview-variables.ts";

/** Selects the project and the data center of a command. */
export interface ProjectRequest {
  lab: boolean;
  /** Folder with the stack files. @default the project's own */
  folder?: string;
}

export interface EngineRequest extends ProjectRequest {
  json: boolean;
  parallel: number;
}

export interface RunRequest extends EngineRequest {
  verb: Verb;
  /** Names of the stacks; empty means all stacks with a file. */
  stacks: string[];
  /** Compares the state with the running resources first, and does not skip unchanged stacks. */
  refresh?: boolean;
  only?: boolean;
  /** Whether CI ensures that no other run with this option works on the stacks. @default false */
  exclusive?: true;
  /** Whether `up` also pushes the rendered files, and waits until they are applied. @default false */
  push?: true;
  yes?: boolean;
  /** The refusals that fail a preview. @default none */
  failOnRefusal?: FailingRefusals;
}

export type UpgradeRequest = EngineRequest & { verb: "upgrade"; stack: string; yes?: boolean };
export type ImagesRequest = EngineRequest & { verb: "images"; prune: boolean };
export type ReplaceRequest = EngineRequest & { verb: "replace"; stack: string; node: string; yes?: boolean };

export type Verb = "up" | "preview" | "destroy" | "status";

export class UsageError extends Error {}

/** Returns whether an error ends a command with exit code 2, and without an outcome. */
export function isBadInput(error: unknown): boolean {
  return error instanceof UsageError || error instanceof ConfigError || error instanceof EncodingError;
}
