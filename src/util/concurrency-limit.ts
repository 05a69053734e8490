/** Limits the programs that start together. Each needs the processor for its start, and would miss its timeout otherwise. */

import { availableParallelism } from "node:os";
import pLimit from "p-limit";
import { pauses } from "./clock.ts";

export const mostAtOnce = Math.max(8, 2 * availableParallelism());

/** Time after which a program only waits for a node, and makes room for the next one. */
const startMs = 2_000;

const limit = pLimit(mostAtOnce);

/** Runs a program when it is its turn. */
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
