import { pauses } from "../../util/clock.ts";
import type { GateNode } from "../clients/cluster-nodes.ts";

/** Age up to which a request can serve another worker. Any node's own answer is as old when its change begins. */
const freshMs = 1_000;

/**
 * A request whose answer is the same for all workers of a wave. A worker joins one that has just begun, and has not
 * been answered yet, so no answer is ever kept. A control plane node always asks for itself.
 */
export class WaveRequest<T> {
  private running?: { startedMs: number; answer: Promise<T> };

  ask({ role }: GateNode, request: () => Promise<T>): Promise<T> {
    if (role !== "worker") return request();
    if (this.running && pauses.nowMs() - this.running.startedMs <= freshMs) return this.running.answer;
    const startedMs = pauses.nowMs();
    const answer = request().finally(() => {
      if (this.running?.answer === answer) this.running = undefined;
    });
    this.running = { startedMs, answer };
    return answer;
  }
}
