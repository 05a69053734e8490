import { ClusterLock } from "../guards/cluster-lock.ts";

/**
 * The cluster's lock during an `up`. It is kept between the hooks of a rollout. Pulumi does not tell the program when
 * the update ends, so each step after the rollout, or after a failure, releases the lock.
 */
export class RolloutLock extends ClusterLock {
  private steps = 0;
  private isOver = false;
  /** Runs whenever the lock is confirmed, and can refuse the step. */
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
