/**
 * An idle timeout for previews. They often run without access to the nodes and must then give up quickly, but must keep
 * waiting for nodes that are only slow.
 */
import { setMaxListeners } from "node:events";
import { onSuccess, stoppedBy, stopSignal } from "./run-tool.ts";

/** Timeouts in seconds: until the first tool call succeeds, and between later successful calls. */
const usualLimits = { first: 15, later: 60 };

/**
 * Runs `work`, and gives up if none of the tools that it starts succeeds within the limit. That terminates them.
 * @returns undefined if it has given up
 */
export async function whileAnswering<T>(work: () => Promise<T>, limits = usualLimits): Promise<T | undefined> {
  const controller = new AbortController();
  const { promise: givenUp, resolve } = Promise.withResolvers<undefined>();
  const giveUp = () => {
    resolve(undefined);
    controller.abort();
  };
  let timer = setTimeout(giveUp, limits.first * 1000);
  const extend = () => {
    clearTimeout(timer);
    timer = setTimeout(giveUp, limits.later * 1000).unref();
  };
  const signal = AbortSignal.any([controller.signal, stopSignal() ?? controller.signal]);
  setMaxListeners(0, signal);
  try {
    return await Promise.race([givenUp, stoppedBy(signal, () => onSuccess(extend, work))]);
  } finally {
    clearTimeout(timer);
  }
}
