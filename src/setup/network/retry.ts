/** Repeats downloads. */
import { setTimeout as sleep } from "node:timers/promises";

/** A failure that the next attempt may not have. */
export class TransientError extends Error {}

const pausesMs = [250, 1500];
const transientStatuses = [408, 429, 500, 502, 503, 504];
/** Broken connections and lost packets. A machine without a route or a DNS server gets other codes, and must not wait. */
const transientCodes = ["ECONNRESET", "EPIPE", "ETIMEDOUT", "UND_ERR_SOCKET", "UND_ERR_BODY_TIMEOUT"];

/** Runs a download up to three times. */
export async function withRetries<T>(
  download: (attempt: { isFirst: boolean; isLast: boolean }) => Promise<T>,
  signal: AbortSignal,
): Promise<T> {
  for (let index = 0; ; index += 1) {
    const isLast = index === pausesMs.length;
    try {
      return await download({ isFirst: index === 0, isLast });
    } catch (error) {
      if (isLast || !(error instanceof TransientError || transientCodes.includes(causeOf(error).code ?? "")))
        throw error;
    }
    await sleep(pausesMs[index], undefined, { signal });
  }
}

/** @throws TransientError if the server is overloaded, or a gateway has failed */
export async function rejectTransient({ status, body }: Response): Promise<void> {
  if (!transientStatuses.includes(status)) return;
  await body?.cancel();
  throw new TransientError(`HTTP status ${status}`);
}

/** Returns why a request has failed. */
export function reasonOf(error: unknown): string {
  const { message, code, name } = causeOf(error);
  return message || code || name;
}

/** `fetch` reports the reason as the cause of its error, and the refusal of a proxy one level deeper. */
function causeOf(error: unknown): NodeJS.ErrnoException {
  if (!(error instanceof Error)) return new Error(String(error));
  return error.cause instanceof Error ? causeOf(error.cause) : error;
}
