import { setMaxListeners } from "node:events";
import type { Client } from "@grpc/grpc-js";
import * as pulumi from "@pulumi/pulumi";
import { stoppedBy } from "../../machines/tools/run-tool.ts";

/** State of a connection that was lost or closed: `connectivityState` of @grpc/grpc-js from `TRANSIENT_FAILURE`. */
const lost = 3;

const signals = new WeakMap<object, AbortSignal>();

/**
 * Binds a function to the engine of this run: the tools that it starts are terminated when the engine ends. Hooks run
 * in the process of the program, which can outlive a killed engine: they would continue to drain nodes and delete
 * objects while the next `up` already runs.
 */
export function endsWithEngine<A extends unknown[], R>(work: (...args: A) => R): (...args: A) => R {
  const engine = pulumi.runtime.getEngine() as unknown as Partial<Client> | undefined;
  // Unit tests have no connection to an engine.
  if (!engine?.getChannel) return work;
  const signal = signals.get(engine) ?? watchChannel(engine.getChannel());
  signals.set(engine, signal);
  return (...args) => stoppedBy(signal, () => work(...args));
}

function watchChannel(channel: ReturnType<Client["getChannel"]>): AbortSignal {
  const controller = new AbortController();
  // All tools of a run wait for it.
  setMaxListeners(0, controller.signal);
  const watch = () => {
    const state = channel.getConnectivityState(true);
    if (state >= lost) controller.abort();
    else channel.watchConnectivityState(state, Number.POSITIVE_INFINITY, watch);
  };
  watch();
  return controller.signal;
}
