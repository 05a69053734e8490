import { setTimeout } from "node:timers/promises";
import type { Display } from "../../../src/cli/progress/display.ts";
import type { ProgressView } from "../../../src/cli/progress/tracker.ts";
import { childrenOf, killEngines } from "../../../src/lab/world/kill-engines.ts";

/** Kills the engine of this process when a stack has reached a certain progress, like a power failure. */
export function killAt(
  stack: string,
  phase: string,
  reached: (view: ProgressView) => boolean,
): Display & { killed: boolean } {
  let timer: NodeJS.Timeout | undefined;
  const display = {
    killed: false,
    phase(name: string, entered: string, view: () => ProgressView) {
      clearInterval(timer);
      if (name !== stack || entered !== phase) return;
      timer = setInterval(() => {
        if (!reached(view())) return;
        clearInterval(timer);
        display.killed = killEngines();
      }, 2);
    },
    finish() {},
    async close() {
      clearInterval(timer);
    },
  };
  return display;
}

/**
 * Waits until the hooks of a killed engine have ended. They run in the process of the program, which only continues to
 * run in tests, where they would disturb the next command.
 */
export async function hooksEnded(): Promise<void> {
  const deadline = Date.now() + 30_000;
  for (let quiet = 0; quiet < 10 && Date.now() < deadline; quiet += 1) {
    if (childrenOf("self").length > 0) quiet = 0;
    await setTimeout(20);
  }
}

/** Configures the engine to save its state after every step in a suite, like for users: see `test/support/engine.ts`. */
export function keepCheckpoints(): void {
  const name = "PULUMI_SKIP_CHECKPOINTS";
  const usual = process.env[name];
  before(() => {
    process.env[name] = "false";
  });
  after(() => {
    process.env[name] = usual;
  });
}
