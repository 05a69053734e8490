import { messageOf } from "../../facts/message.ts";
import { stopSignal } from "../../machines/tools/run-tool.ts";

/** Time after which an unchanged message is repeated, in milliseconds. Displays drop old messages. */
const repeatMs = 30_000;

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
  return async () => {
    const reasons = await poll().catch((error: unknown) => [messageOf(error)]);
    // If the engine has ended, Pulumi cannot deliver the message, and prints an error instead.
    if (stopSignal()?.aborted) return reasons;
    const message = `${goal}: ${reasons.join("; ")}`;
    if (reasons.length > 0 && (message !== last.message || Date.now() - last.atMs >= repeatMs)) {
      last = { message, atMs: Date.now() };
      progress?.(message);
    }
    return reasons;
  };
}
