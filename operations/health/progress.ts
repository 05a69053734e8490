import { messageOf } from "../../facts/message.ts";
import { stopSignal } from "../../machines/tools/run-tool.ts";
import { normalPhase } from "./normal-phases.ts";

/** Time after which an unchanged message is repeated, in milliseconds. Displays drop old messages. */
const repeatMs = 30_000;

/** Time after which a normal phase is shown with its cause, in milliseconds. */
const normalMs = 180_000;

/**
 * Returns a poll that also reports its unmet conditions, and treats an error as one.
 * @param goal such as `waiting for solcp01`
 */
export function reporting(
  goal: string,
  progress: ((message: string) => void) | undefined,
  poll: () => Promise<string[]>,
): () => Promise<string[]> {
  let last = { message: "", atMs: 0 };
  const startedAtMs = new Map<string, number>();
  const shown = (reason: string): string => {
    const phase = normalPhase(reason);
    if (phase === undefined) return reason;
    const sinceMs = startedAtMs.get(phase) ?? Date.now();
    startedAtMs.set(phase, sinceMs);
    return Date.now() - sinceMs < normalMs ? phase : reason;
  };
  return async () => {
    const reasons = await poll().catch((error: unknown) => [messageOf(error)]);
    // If the engine has ended, Pulumi cannot deliver the message, and prints an error instead.
    if (stopSignal()?.aborted) return reasons;
    const message = `${goal}: ${[...new Set(reasons.map(shown))].join("; ")}`;
    if (reasons.length > 0 && (message !== last.message || Date.now() - last.atMs >= repeatMs)) {
      last = { message, atMs: Date.now() };
      progress?.(message);
    }
    return reasons;
  };
}
