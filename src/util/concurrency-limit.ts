/**
 * Limits how many child processes start at the same time. Each needs CPU time to start, and could otherwise time out.
 */

import { availableParallelism } from "node:os";
import pLimit from "p-limit";
import { pauses } from "./clock.ts";

export const mostAtOnce = Math.max(8, 2 * availableParallelism());

/** Time after which a process is assumed to be waiting for the network, and releases its slot. */
const startMs = 2_000;

const limit = pLimit(mostAtOnce);

/** Starts a process as soon as a slot is free. */
export function inTurn<T>(start: () => Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    void limit(async () => {
      const { promise: started, resolve: makeRoom } = Promise.withResolvers<void>();
      const cancel = pauses.after(startMs, makeRoom);
      void Promise.resolve().then(start).then(resolve, reject).finally(makeRoom);
      await started;
      cancel();
    });
  });
}
