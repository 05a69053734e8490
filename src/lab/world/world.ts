import { Clock } from "./clock.ts";
import { type FaultRule, type Faults, type LabCall, openFaults } from "./faults.ts";
import type { WorldParts, WorldState } from "./state.ts";

/**
 * The simulated data center: state, clock, events, counters and faults. The `open*` functions of the lab's folders add
 * their parts.
 */
export class World {
  readonly state: WorldState;
  readonly clock: Clock;
  readonly faults: Faults;
  /** Number of changes so far. Counters and the passing of time are not among them. */
  revision = 0;
  private readonly changed: () => void;

  /** @param changed called after every change; saves the state later */
  constructor(state: WorldState, changed: () => void, faults: FaultRule[] = [], seed = 0) {
    this.state = state;
    this.changed = changed;
    this.clock = new Clock(state, changed, () => this.touch());
    this.faults = openFaults(faults, seed);
  }

  /** Returns the state of a folder of the lab, and creates it with `initial` if it is missing. */
  part<K extends keyof WorldParts>(name: K, initial: () => WorldParts[K]): WorldParts[K] {
    this.state.parts[name] ??= initial();
    return this.state.parts[name] as WorldParts[K];
  }

  record(kind: string, subject: string, details?: Record<string, unknown>): void {
    this.state.records.push({ atMs: this.state.nowMs, kind, subject, ...(details ? { details } : {}) });
    this.touch();
  }

  /** Schedules a save after a part of the state was changed. */
  touch(): void {
    this.revision += 1;
    this.changed();
  }

  /**
   * Counts a call and applies faults before it.
   * @throws the injected error
   */
  async enter(call: LabCall): Promise<void> {
    this.count(`${call.provider}.${call.operation}`);
    if (call.token) this.count(`${call.provider}.${call.operation}:${call.token}`);
    await this.faults.before(call, this.clock);
  }

  /**
   * Applies faults after a call: an injected error means that the response was lost.
   * @throws the injected error
   */
  async leave(call: LabCall): Promise<void> {
    await this.faults.after(call, this.clock);
  }

  private count(name: string): void {
    this.state.counters[name] = (this.state.counters[name] ?? 0) + 1;
  }
}
