/** Limits the programs that start together. Each needs the processor for its start, and would miss its timeout otherwise. */
import { availableParallelism } from "node:os";
import { pauses } from "../clock.ts";

export const mostAtOnce = Math.max(8, 2 * availableParallelism());

/** Time after which a program only waits for a node, and makes room for the next one. */
const startMs = 2_000;

const waiting: (() => void)[] = [];
let starting = 0;

/** Runs a program when it is its turn. */
export async function inTurn<T>(start: () => Promise<T>): Promise<T> {
  if (starting < mostAtOnce) starting += 1;
  else await new Promise<void>((resolve) => waiting.push(resolve));
  const { promise: started, resolve: makeRoom } = Promise.withResolvers<void>();
  const cancel = pauses.after(startMs, makeRoom);
  void started.then(() => {
    cancel();
    const next = waiting.shift();
    if (next) next();
    else starting -= 1;
  });
  try {
    return await start();
  } finally {
    makeRoom();
  }
}
