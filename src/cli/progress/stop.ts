export interface Stop {
  /** Aborted when no new operations must be started. */
  run: AbortSignal;
  /** Interrupts the engine, which then finishes its current operations. */
  engine: AbortSignal;
}

/**
 * Returns a stop that is triggered by signals to this process. A terminal also sends the interrupt to the engine, so it
 * is not forwarded: a second interrupt would stop the engine immediately.
 */
export function stopOn(signals: NodeJS.EventEmitter, terminal: boolean, print: (text: string) => void): Stop {
  const run = new AbortController();
  const engine = new AbortController();
  signals.on("SIGINT", () => {
    if (terminal) print("finishing current operations; interrupt again to stop now");
    run.abort(new Error("interrupted"));
    if (!terminal) engine.abort(run.signal.reason);
  });
  // A closed terminal sends SIGHUP, which also ends the engine immediately.
  for (const signal of ["SIGTERM", "SIGHUP"]) {
    signals.on(signal, () => {
      run.abort(new Error("stop requested"));
      engine.abort(run.signal.reason);
    });
  }
  return { run: run.signal, engine: engine.signal };
}
