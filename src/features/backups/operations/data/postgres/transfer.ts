import { redacted } from "../../../../../config/secret-text.ts";
import { tryUntil } from "../../../../../util/wait.ts";

export interface Transfer {
  state: "waiting" | "running" | "failed";
  text: string;
}

const idleSeconds = 900;

/**
 * Waits as long as a backup or a restore runs, because its duration depends on the size of the database.
 * @param poll returns undefined after a success
 * @throws Error that begins with `failure`
 */
export async function waitForTransfer(failure: string, poll: () => Promise<Transfer | undefined>): Promise<void> {
  for (;;) {
    const seen: { hasRun?: true; failure?: string } = {};
    const [missing] = await tryUntil(async () => {
      const found = await poll();
      if (found?.state === "running") seen.hasRun = true;
      if (found?.state === "failed") seen.failure = found.text;
      return found && !seen.failure ? [found.text] : [];
    }, idleSeconds);
    const problem = seen.failure ?? missing;
    if (!problem) return;
    if (seen.failure || !seen.hasRun) throw new Error(`${failure}: ${redacted(problem)}`);
  }
}
