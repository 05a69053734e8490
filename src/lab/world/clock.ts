import { performance } from "node:perf_hooks";
import { setTimeout } from "node:timers/promises";
import type { WorldState } from "./state.ts";

/** Polling interval in real time, in milliseconds. */
const pollMs = 20;
/** Real time between two steps of a clock that runs at a speed, in milliseconds. */
const tickMs = 2;

type Handler = (subject: string) => void;

/**
 * Virtual time. It stops during computations, and jumps to the next event as soon as everything in the lab is waiting.
 * Therefore, minutes of installation take milliseconds.
 */
export class Clock {
  private readonly state: WorldState;
  private readonly changed: () => void;
  private readonly acted: () => void;
  private readonly handlers = new Map<string, Handler>();
  private readonly sleepers: { atMs: number; wake: () => void }[] = [];
  private armed = false;
  private holds = 0;
  private ticker?: NodeJS.Timeout;
  private isIdle?: () => Promise<boolean>;
  /**
   * Time to wait for an external process before the virtual time continues, in milliseconds. The engine's next call can
   * be late on a slow machine.
   */
  gracePeriodMs = 0;

  /** @param acted is called after events, which change other parts of the world */
  constructor(state: WorldState, changed: () => void, acted = changed) {
    this.state = state;
    this.changed = changed;
    this.acted = acted;
  }

  get nowMs(): number {
    return this.state.nowMs;
  }

  /** Registers the handler for a type of event. Every scheduled type needs one when the lab is opened. */
  handle(kind: string, handler: Handler): void {
    this.handlers.set(kind, handler);
  }

  /** Schedules an event in `afterMs`. It is saved with the state. */
  schedule(afterMs: number, kind: string, subject: string): void {
    this.state.events.push({ atMs: this.state.nowMs + afterMs, kind, subject });
    this.changed();
  }

  cancel(kind: string, subject: string): void {
    this.state.events = this.state.events.filter((event) => event.kind !== kind || event.subject !== subject);
    this.changed();
  }

  /** Waits for `forMs` of virtual time, in which all scheduled events run. */
  sleep(forMs: number): Promise<void> {
    return new Promise((wake) => this.after(forMs, wake));
  }

  /** Calls `wake` after `forMs` of virtual time. Returns a function that cancels that. */
  after(forMs: number, wake: () => void): () => void {
    const sleeper = { atMs: this.state.nowMs + forMs, wake };
    this.sleepers.push(sleeper);
    this.arm();
    return () => {
      const index = this.sleepers.indexOf(sleeper);
      if (index >= 0) this.sleepers.splice(index, 1);
    };
  }

  /**
   * Waits until the condition is met. Checks it once per second of virtual time, and less often after ten seconds.
   * @returns false after `timeoutMs` of virtual time and {@link gracePeriodMs} of real time
   */
  async until(condition: () => boolean, timeoutMs: number): Promise<boolean> {
    const beginMs = this.state.nowMs;
    const deadline = beginMs + timeoutMs;
    const startedMs = performance.now();
    while (!condition()) {
      if (this.state.nowMs >= deadline) {
        if (performance.now() - startedMs >= this.gracePeriodMs) return false;
        await setTimeout(pollMs);
      }
      await this.sleep(Math.max(1000, Math.min((this.state.nowMs - beginMs) / 10, deadline - this.state.nowMs)));
    }
    return true;
  }

  /** Stops the virtual time during real work, such as running a program. */
  async hold<T>(work: Promise<T>): Promise<T> {
    this.holds += 1;
    try {
      return await work;
    } finally {
      this.holds -= 1;
      if (this.sleepers.length > 0) this.arm();
    }
  }

  /** True if parallel work takes its time together: see {@link runAt} and {@link runWhile}. */
  get isRunning(): boolean {
    return this.ticker !== undefined || this.isIdle !== undefined;
  }

  /**
   * Advances the time without jumps until {@link stop}, so that parallel work takes its time together. Computing takes
   * its real time, and waiting is `speed` times as fast.
   */
  runAt(speed: number): void {
    let last = performance.eventLoopUtilization();
    this.ticker = setInterval(() => {
      const now = performance.eventLoopUtilization();
      const { active, idle } = performance.eventLoopUtilization(now, last);
      last = now;
      if (this.holds > 0) return;
      const atMs = this.state.nowMs + Math.round(active + idle * speed);
      if (this.state.events.some((event) => event.atMs <= atMs)) this.runEvents(atMs);
      this.wakeSleepers(atMs);
    }, tickMs);
  }

  /** Until {@link stop}, only jumps when all processes are waiting, so that durations do not depend on the machine. */
  runWhile(isIdle: () => Promise<boolean>): void {
    this.isIdle = isIdle;
  }

  /** Returns to jumping from one event to the next. */
  stop(): void {
    clearInterval(this.ticker);
    this.ticker = undefined;
    this.isIdle = undefined;
    this.arm();
  }

  private arm(): void {
    if (this.armed || this.holds > 0 || this.ticker) return;
    this.armed = true;
    // Waits for two turns of the event loop, so that calls which have already arrived are processed first.
    setImmediate(() => setImmediate(() => (this.isIdle ? this.stepWhenIdle() : this.step())));
  }

  private async stepWhenIdle(): Promise<void> {
    let isBusy = this.sleepers.length > 0;
    while (isBusy && this.isIdle) isBusy = !(await this.isIdle());
    this.step();
  }

  private step(): void {
    this.armed = false;
    if (this.sleepers.length === 0 || this.holds > 0) return;
    const nextSleeper = Math.min(...this.sleepers.map((sleeper) => sleeper.atMs));
    const nextEvent = Math.min(...this.state.events.map((event) => event.atMs));
    if (nextEvent <= nextSleeper) this.runEvents(nextEvent);
    else this.wakeSleepers(nextSleeper);
    this.arm();
  }

  private runEvents(atMs: number): void {
    this.state.nowMs = Math.max(this.state.nowMs, atMs);
    const due = this.state.events.filter((event) => event.atMs <= atMs).sort((a, b) => a.atMs - b.atMs);
    this.state.events = this.state.events.filter((event) => event.atMs > atMs);
    for (const event of due) this.handlers.get(event.kind)?.(event.subject);
    this.acted();
  }

  private wakeSleepers(atMs: number): void {
    this.state.nowMs = Math.max(this.state.nowMs, atMs);
    const due = this.sleepers.filter((sleeper) => sleeper.atMs <= atMs);
    for (const sleeper of due) this.sleepers.splice(this.sleepers.indexOf(sleeper), 1);
    for (const sleeper of due) sleeper.wake();
  }
}

/** Converts virtual time to a date. All labs start at the same date. */
export function timestamp(nowMs: number): string {
  return new Date(Date.UTC(2025, 0, 1) + nowMs).toISOString().replace(/\.\d+Z$/, "Z");
}
