import { ClusterLock } from "../guards/cluster-lock.ts";

/**
 * The cluster's lock during an `up`, which stays held from one hook to the next. Pulumi doesn't tell the program when
 * the update ends. So once the rollout has ended or a step has failed, the lock is released whenever no step is
 * running.
 */
export class RolloutLock extends ClusterLock {
  private steps = 0;
  private isOver = false;
  /** Called after each {@link hold} that has the lock. It throws to refuse the step, as for an outdated state. */
  check?: () => Promise<void> | undefined;

  override async hold(): Promise<void> {
    await super.hold();
    if (this.isHeld) await this.check?.();
  }

  /** Runs a step that can take the lock. */
  async step<T>(work: () => Promise<T>): Promise<T> {
    this.steps += 1;
    try {
      return await work();
    } catch (error) {
      this.isOver = true;
      throw error;
    } finally {
      this.steps -= 1;
      if (this.isOver && this.steps === 0) await this.release();
    }
  }

  /** Ends the rollout. */
  end(): Promise<void> {
    return this.step(async () => {
      this.isOver = true;
    });
  }
}
