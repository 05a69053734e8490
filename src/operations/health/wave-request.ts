import { pauses } from "../../util/clock.ts";
import type { GateNode } from "../clients/cluster-nodes.ts";

/**
 * Maximum age of a request that another worker can share. A worker's own answer would be just as old by the time its
 * change begins.
 */
const freshMs = 1_000;

/**
 * Shares one request between the worker nodes that change together in a wave. A worker only joins a request that has
 * just begun and is still in flight, so no answer is cached. A control plane node always sends its own request.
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
