import type { Clock } from "../world/clock.ts";
import { TalosError } from "./errors.ts";

/** Pause between two attempts, in virtual time. */
const pauseMs = 10_000;

/** Default timeout of the provider. */
const timeoutMs = 600_000;

/**
 * Retries like the provider: until the operation succeeds, returns InvalidArgument, or times out.
 * @throws the last error after the provider's summary
 */
export async function retry<T>(clock: Clock, summary: string, work: () => T | Promise<T>): Promise<T> {
  const deadline = clock.nowMs + timeoutMs;
  for (;;) {
    try {
      return await work();
    } catch (error) {
      if (!(error instanceof TalosError)) throw error;
      const over = clock.nowMs + pauseMs > deadline;
      if (over || error.code === "InvalidArgument") throw new Error(`${summary}: ${error.message}`);
      await clock.sleep(pauseMs);
    }
  }
}
