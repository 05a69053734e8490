import { setTimeout as sleep } from "node:timers/promises";
import { throwIfStopped } from "../machines/tools/run-tool.ts";
import { messageOf } from "./message.ts";

/** Seconds between the first polls. Most of what is polled is ready soon. */
const firstIntervals = [1, 1, 1, 2, 2, 3];
const usualInterval = 5;

/** Returns the fixed time between two polls, which the lab sets for its virtual time. */
function fixedIntervalMs(): number | undefined {
  const value = Number(process.env.ORRERY_POLL_INTERVAL_MS);
  return Number.isFinite(value) && value > 0 ? value : undefined;
}

/**
 * Polls until all conditions are met, frequently at first and then less often.
 * @param poll returns the unmet conditions as text
 * @param timeoutSeconds limits the number of polls if the interval is fixed
 * @param pollSeconds duration of a poll that waits itself
 * @returns the conditions that were unmet at the last poll; empty if all are met
 * @throws Error if the engine of the run has ended
 */
export async function waitUntil(
  poll: () => Promise<string[]>,
  timeoutSeconds: number,
  pollSeconds = usualInterval,
): Promise<string[]> {
  const fixedMs = fixedIntervalMs();
  const polls = fixedMs === undefined ? Number.POSITIVE_INFINITY : Math.ceil(timeoutSeconds / pollSeconds);
  const deadline = Date.now() + timeoutSeconds * 1000;
  for (let done = 1; ; done += 1) {
    const missing = await poll();
    if (missing.length === 0 || done >= polls || Date.now() >= deadline) return missing;
    throwIfStopped();
    await sleep(fixedMs ?? (firstIntervals[done - 1] ?? usualInterval) * 1000);
  }
}

/** Like {@link tryUntil}. @throws Error with the unmet conditions */
export async function requireWithin(
  timeoutSeconds: number,
  work: () => Promise<string[]> | Promise<void>,
): Promise<void> {
  const missing = await tryUntil(work, timeoutSeconds);
  if (missing.length > 0) throw new Error(missing.join("; "));
}

/** Like {@link waitUntil}, but an error is an unmet condition, and work without a result has succeeded. */
export function tryUntil(work: () => Promise<string[]> | Promise<void>, timeoutSeconds: number): Promise<string[]> {
  return waitUntil(async () => {
    try {
      return (await work()) ?? [];
    } catch (error) {
      return [messageOf(error)];
    }
  }, timeoutSeconds);
}
