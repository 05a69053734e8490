import { messageOf } from "../../facts/message.ts";
import { stopSignal, ToolError, ToolTimeout } from "../../machines/tools/run-tool.ts";
import { isConnectionError, reasonOf } from "../../machines/tools/tool-errors.ts";
import { describeUnmet, type Unmet } from "../../machines/wait.ts";

/** Time after which an unchanged message is repeated, in milliseconds. Displays drop old messages. */
const repeatMs = 30_000;

/** Time after which a normal phase is shown with its cause, in milliseconds. */
const normalMs = 180_000;

/** Treats an error as an unmet condition. It is normal that a server does not answer while it starts. */
export function unmetBy(error: unknown): Unmet {
  const text = messageOf(error);
  if (!(error instanceof ToolError) || !error.server) return text;
  const reason = reasonOf(error.stderr);
  const isSilent = error instanceof ToolTimeout || (isConnectionError(reason) && !/x509|tls:/.test(reason));
  return isSilent ? { text, phase: `${error.server} has not answered yet` } : text;
}

/**
 * Returns a poll that also reports its unmet conditions, and treats an error as one.
 * @param goal such as `waiting for solcp01`
 */
export function reporting(
  goal: string,
  progress: ((message: string) => void) | undefined,
  poll: () => Promise<Unmet[]>,
): () => Promise<string[]> {
  let last = { message: "", atMs: 0 };
  const startedAtMs = new Map<string, number>();
  const shown = (unmet: Unmet): string => {
    if (typeof unmet === "string" || unmet.phase === undefined) return describeUnmet(unmet);
    const { text, phase } = unmet;
    const sinceMs = startedAtMs.get(phase) ?? Date.now();
    startedAtMs.set(phase, sinceMs);
    return Date.now() - sinceMs < normalMs ? phase : text;
  };
  return async () => {
    const unmet = await poll().catch((error: unknown) => [unmetBy(error)]);
    const reasons = [...new Set(unmet.map(describeUnmet))];
    // If the engine has ended, Pulumi cannot deliver the message, and prints an error instead.
    if (stopSignal()?.aborted) return reasons;
    const message = `${goal}: ${[...new Set(unmet.map(shown))].join("; ")}`;
    if (reasons.length > 0 && (message !== last.message || Date.now() - last.atMs >= repeatMs)) {
      last = { message, atMs: Date.now() };
      progress?.(message);
    }
    return reasons;
  };
}
