import { createRequire } from "node:module";
import * as pulumi from "@pulumi/pulumi";

type Debuggable = <T>(promise: Promise<T>, context: unknown) => Promise<T>;

const require = createRequire(import.meta.url);
let leftOut = false;

/**
 * Disables source positions of resources and outputs, which cost time. For every resource, the SDK creates a stack
 * trace and stores it in the state. That makes up a tenth of the state, contains local paths, and changes with every
 * edit of the program. For every output, it creates one to report outputs that never resolve;
 * `PULUMI_DEBUG_PROMISE_LEAKS` enables these again. Errors keep their stack traces.
 */
export function omitSourcePositions(): void {
  if (leftOut) return;
  leftOut = true;
  omitDebugMessages();
  (pulumi.Resource as unknown as { stackTrace(): unknown[] }).stackTrace = () => [];
  if (process.env.PULUMI_DEBUG_PROMISE_LEAKS) return;
  const sdk = require("@pulumi/pulumi/runtime/debuggable.js") as { debuggablePromise: Debuggable };
  const { getStore } = require("@pulumi/pulumi/runtime/state.js") as { getStore(): { leakCandidates: Set<unknown> } };
  // The first call registers the SDK's check for outputs that never resolve.
  void sdk.debuggablePromise(Promise.resolve(), "");
  sdk.debuggablePromise = (promise) => {
    const { leakCandidates } = getStore();
    leakCandidates.add(promise);
    // `finally` would create three promises instead of one, and a VM has hundreds of them.
    return promise.then(
      (value) => {
        leakCandidates.delete(promise);
        return value;
      },
      (error) => {
        leakCandidates.delete(promise);
        throw error;
      },
    );
  };
}

/**
 * Stops the SDK from sending debug messages to the engine. They contain the results of functions in plain text, such as
 * machine configurations with all keys, and the Automation API writes them to a file. They also cost several calls for
 * each resource.
 * Source: github.com/pulumi/pulumi, v3.259.0: sdk/nodejs/runtime/invoke.ts (`Invoke RPC finished`),
 * sdk/nodejs/log/index.ts (`debug` sends every message, regardless of the log level).
 */
function omitDebugMessages(): void {
  const log = require("@pulumi/pulumi/log/index.js") as { debug: () => Promise<void> };
  log.debug = () => Promise.resolve();
}
