/**
 * Reads the data of a run from the SDK's global variables: whether its connection was lost, its open calls, and its
 * callbacks. Pulumi has no public access to them.
 * Delete this file when no other file of this folder imports it.
 */
import type { ResourceTransform } from "@pulumi/pulumi";

/** Internal data of the SDK for one run of a program, which its types do not include. */
export interface RunStore {
  /** Set when a call to the engine fails because of the connection. */
  terminated?: boolean;
  /** Number of logged errors, which include the unhandled rejections of an inline program. */
  logErrorCount?: number;
  /** Calls that the SDK waits for before a program ends. */
  settings?: { rpcDone: Promise<unknown> };
  /** The stack's configuration, and the list of its secret keys, both as JSON. */
  config?: { PULUMI_CONFIG: string; PULUMI_CONFIG_SECRET_KEYS: string };
  /** Functions that the engine can call. */
  callbacks?: { _callbacks?: Map<string, object>; registerTransform?: (transform: ResourceTransform) => unknown };
}

const sdk = globalThis as { asyncLocalStorage?: { getStore(): RunStore | undefined }; globalStore?: RunStore };

/** Returns the data of the current inline run; undefined outside of runs. */
export function inlineRun(): RunStore | undefined {
  return sdk.asyncLocalStorage?.getStore();
}

/** Returns the data of the current run. A program that the Pulumi CLI runs has its own process. */
export function currentRun(): RunStore {
  return inlineRun() ?? sdk.globalStore ?? {};
}
