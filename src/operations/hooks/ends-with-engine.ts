import { setMaxListeners } from "node:events";
import { stoppedBy } from "../../util/run-tool.ts";
import { type EngineChannel, engineChannel } from "../sdk-patches/engine-channel.ts";
import { isMocked } from "../sdk-patches/mock-monitor.ts";
import { exitIfInterrupted, interruptSignal, untilAborted } from "./interrupt.ts";

/** `TRANSIENT_FAILURE` in `connectivityState` of @grpc/grpc-js. From this value on, a connection is lost or closed. */
const lost = 3;

const signals = new WeakMap<object, AbortSignal>();

/**
 * Binds a function to the Pulumi engine of this run: the tools that it starts are terminated when the engine ends.
 * Hooks run in the process of the program, which can outlive a killed engine: they would continue to drain nodes and
 * delete objects while the next `up` already runs. After Ctrl-C in plain `pulumi up`, the function also fails
 * immediately.
 */
export function endsWithEngine<A extends unknown[], R>(
  work: (...args: A) => R | Promise<R>,
): (...args: A) => Promise<R> {
  const channel = engineChannel();
  if (!channel) return async (...args) => work(...args);
  const signal = signals.get(channel) ?? watchChannel(channel);
  signals.set(channel, signal);
  const bound = async (...args: A) => stoppedBy(signal, () => work(...args));
  const interrupted = interruptSignal();
  return interrupted ? (...args) => untilAborted(interrupted, () => bound(...args)) : bound;
}

/**
 * Like {@link endsWithEngine}, for a query that the program makes itself instead of in a hook.
 * @param mocked the answer under mocks, which have no running system
 */
export function liveQuery<A extends unknown[], R>(
  mocked: NoInfer<R>,
  work: (...args: A) => Promise<R>,
): (...args: A) => Promise<R> {
  return isMocked() ? async () => mocked : endsWithEngine(work);
}

function watchChannel(channel: EngineChannel): AbortSignal {
  const controller = new AbortController();
  // Every child process of the run listens to this signal.
  setMaxListeners(0, controller.signal);
  interruptSignal()?.addEventListener("abort", () => controller.abort());
  const watch = () => {
    const state = channel.getConnectivityState(true);
    if (state < lost) return channel.watchConnectivityState(state, Number.POSITIVE_INFINITY, watch);
    controller.abort();
    exitIfInterrupted();
  };
  watch();
  return controller.signal;
}
