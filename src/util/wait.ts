/** Polls conditions with a timeout, such as the health of a node during a rollout. */
import { messageOf } from "../model/message.ts";
import { pauses } from "./clock.ts";
import { canStartTools, throwIfStopped } from "./run-tool.ts";

/** Seconds between the first polls. Most of what is polled is ready soon. */
const firstIntervals = [0.25, 0.25, 0.5, 0.5, 1, 1, 1, 2, 2, 3];
const usualInterval = 5;
/** Longest poll interval in seconds during a rollout, where the delays of all nodes add up. */
const closeInterval = 2;

/**
 * Returns the fixed time between two polls, which the simulated lab sets because its time is virtual; undefined
 * otherwise.
 */
function fixedIntervalMs(): number | undefined {
  const value = Number(process.env.ORRERY_POLL_INTERVAL_MS);
  return Number.isFinite(value) && value > 0 ? value : undefined;
}

/** Waits between two polls. */
export async function pause(seconds: number): Promise<void> {
  if (!canStartTools()) throw new Error("mocks have no running system to wait for");
  return pauses.sleep(fixedIntervalMs() ?? seconds * 1000);
}

/** Returns a function that a wait calls once in each poll. It returns the seconds that count towards the timeout. */
export function pollClock(): () => number {
  const startedMs = pauses.nowMs();
  let polls = 0;
  return () => (fixedIntervalMs() === undefined ? (pauses.nowMs() - startedMs) / 1000 : usualInterval * ++polls);
}

/** An unmet condition. Errors show its text, and progress lines show its `phase` or `summary` if it has one. */
export type Unmet =
  | string
  | {
      text: string;
      /**
       * Progress text for a condition that is a normal step of a healthy system, such as `solcp01 is booting`. It must
       * not sound like a fault. If the step takes too long, progress lines switch to `summary`. An empty string hides
       * the condition until then, and undefined shows `summary` from the start.
       */
      phase: string | undefined;
      /**
       * The node that is in the phase. If it is set, `phase` only completes "<node> is", as `installing` does, so that
       * a progress line can count nodes: `3 nodes are installing`. @default `phase` is a whole sentence
       */
      node?: string;
      /** The text without the output of tools. @default the text */
      summary?: string;
    };

/** An error that retrying cannot fix. It ends the wait immediately. */
export class LastingError extends Error {}

export function describeUnmet(unmet: Unmet): string {
  return typeof unmet === "string" ? unmet : unmet.text;
}

/**
 * Polls until all conditions are met, frequently at first and then less often.
 * @param poll returns the unmet conditions
 * @param timeoutSeconds real time after which polling stops. With the fixed interval of the simulated lab and of tests,
 * it also stops after `timeoutSeconds / pollSeconds` polls
 * @param pollSeconds time that one poll counts as with that fixed interval; no effect otherwise. Set it if `poll`
 * itself blocks, for example on a watch
 * @param longestPause seconds between the later polls
 * @returns the conditions that were unmet at the last poll; empty if all are met
 * @throws Error if the run was stopped, as when Pulumi has exited
 */
export async function waitUntil(
  poll: () => Promise<Unmet[]>,
  timeoutSeconds: number,
  pollSeconds = usualInterval,
  longestPause = usualInterval,
): Promise<string[]> {
  const polls = fixedIntervalMs() === undefined ? Number.POSITIVE_INFINITY : Math.ceil(timeoutSeconds / pollSeconds);
  const deadline = pauses.nowMs() + timeoutSeconds * 1000;
  for (let done = 1; ; done += 1) {
    const missing = await poll();
    if (missing.length === 0 || done >= polls || pauses.nowMs() >= deadline) return missing.map(describeUnmet);
    throwIfStopped();
    await pause(Math.min(firstIntervals[done - 1] ?? longestPause, longestPause));
  }
}

/** Like {@link waitUntil} with shorter pauses, for a wait that holds up the next node. */
export function waitClosely(poll: () => Promise<Unmet[]>, timeoutSeconds: number): Promise<string[]> {
  return waitUntil(poll, timeoutSeconds, usualInterval, closeInterval);
}

/** Like {@link tryUntil}. @throws Error with the unmet conditions */
export async function requireWithin(
  timeoutSeconds: number,
  work: () => Promise<Unmet[]> | Promise<void>,
): Promise<void> {
  const missing = await tryUntil(work, timeoutSeconds);
  if (missing.length > 0) throw new Error(missing.join("; "));
}

/** Like {@link waitUntil}, but an error is an unmet condition, and work without a result has succeeded. */
export function tryUntil(work: () => Promise<Unmet[]> | Promise<void>, timeoutSeconds: number): Promise<string[]> {
  return waitUntil(async () => {
    try {
      return (await work()) ?? [];
    } catch (error) {
      if (error instanceof LastingError) throw error;
      return [messageOf(error)];
    }
  }, timeoutSeconds);
}
