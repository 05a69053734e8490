/**
 * Allows one run at a time to change the nodes of a cluster, from any computer. Pulumi's own lock only covers Pulumi
 * commands, and only those with the same backend. This lock is a Lease in the cluster, which expires if its holder is
 * killed. While the Kubernetes API is down, runs continue without the lock, so that the cluster can be repaired.
 */
import { randomBytes } from "node:crypto";
import { hostname } from "node:os";
import { HintedError } from "../../model/message.ts";
import { bestEffort, observe } from "../../model/observation.ts";
import { stopSignal, throwIfStopped } from "../../util/run-tool.ts";
import { waitUntil } from "../../util/wait.ts";
import { failedWith } from "../clients/errors.ts";
import { type Lease, Leases, leaseTime } from "../clients/leases.ts";
import { LiveCluster } from "../clients/live-cluster.ts";
import type { OperationOptions } from "../clients/operation.ts";
import { summarize, unmetBy } from "../clients/progress.ts";
import { Lock } from "./lock.ts";

const name = "orrery-maintenance";
const durationSeconds = 60;
const renewalMs = 15_000;
/** Time after a renewal in which no other run can have taken the lease. */
const certainMs = 30_000;
/** Age at which a lease counts as expired without a wait, even with clock skew between two machines. */
const abandonedMs = 900_000;

/** Holders in this process, which can run several operations with the Automation API. */
const running = new Set<string>();

interface ClusterLockOptions extends Pick<OperationOptions, "cluster" | "progress"> {
  /** Name of the command, such as `reboot`, which other runs show while they are locked out. */
  command: string;
}

export class LockedError extends HintedError {}

export class ClusterLock {
  private readonly options: ClusterLockOptions;
  private readonly identity: string;
  private readonly requests = new Lock();
  private live: LiveCluster;
  private renewedMs = Number.NEGATIVE_INFINITY;
  private renewal?: NodeJS.Timeout;
  private hasWarned = false;

  constructor(options: ClusterLockOptions) {
    this.options = options;
    this.identity = `${options.command} on ${hostname()}, process ${process.pid}, ${randomBytes(4).toString("hex")}`;
    this.live = new LiveCluster(options.cluster);
  }

  /**
   * Takes the lock, or confirms that this run still has it. Operations call it before every step that cannot be taken
   * back, because the API can have been unavailable for longer than the lease lasts.
   * @throws LockedError if another run has it
   */
  hold(): Promise<void> {
    return this.inTurn(async () => {
      if (Date.now() - this.renewedMs < certainMs) return;
      // Register before the write: another operation in this process can read the lease before the response arrives.
      running.add(this.identity);
      try {
        await this.withLeases((leases) => this.take(leases));
      } catch (error) {
        if (!this.renewal) running.delete(this.identity);
        if (error instanceof LockedError) throw error;
        throwIfStopped();
        const { cluster, progress } = this.options;
        if (!this.hasWarned)
          progress?.(`continuing without the lock of cluster ${cluster.name}: ${summarize(unmetBy(error))}`);
        this.hasWarned = true;
      }
    });
  }

  /** Whether this run has taken the lease. False if it has continued without one because the API did not answer. */
  protected get isHeld(): boolean {
    return this.renewal !== undefined;
  }

  /** Runs `work` with the lock. @throws LockedError if another run has it */
  async use<T>(work: () => Promise<T>): Promise<T> {
    await this.hold();
    try {
      return await work();
    } finally {
      await this.release();
    }
  }

  /** Never fails: a lease that cannot be released expires. */
  release(): Promise<void> {
    return this.inTurn(async () => {
      if (!this.renewal) return;
      this.stopRenewing();
      await bestEffort(this.withLeases((leases) => this.changeOwn(leases, { holderIdentity: null })));
    });
  }

  private async take(leases: Leases): Promise<void> {
    // Retry after a failed write: either another run was faster, or only the response was lost.
    for (let isTaken = false; !isTaken;) {
      let lease = await leases.read(name);
      if (lease && this.isOfOther(lease)) lease = await this.waitForExpiry(lease, leases);
      const [startedMs, now] = [Date.now(), leaseTime()];
      const spec = { holderIdentity: this.identity, leaseDurationSeconds: durationSeconds, renewTime: now };
      const own = lease?.spec?.holderIdentity === this.identity ? spec : { ...spec, acquireTime: now };
      isTaken = await (lease ? leases.change(name, own, lease) : leases.create(name, own));
      if (isTaken) this.renewedMs = startedMs;
    }
    this.renewal ??= setInterval(() => void this.renew(), renewalMs).unref();
    stopSignal()?.addEventListener("abort", () => this.stopRenewing(), { once: true });
  }

  /**
   * Watches a lease for its duration, because the clock of its holder can differ from this one.
   * @throws LockedError if it is renewed
   */
  private async waitForExpiry(first: Lease, leases: Leases): Promise<Lease | undefined> {
    const { holderIdentity, renewTime = "", leaseDurationSeconds = durationSeconds } = first.spec ?? {};
    if (running.has(holderIdentity ?? "")) throw this.lockedBy(first);
    if (Date.now() - Date.parse(renewTime) > abandonedMs) return first;
    const waiting = `checking for ${leaseDurationSeconds} seconds whether another run has ended (${holderIdentity})`;
    this.options.progress?.(waiting);
    let lease: Lease | undefined;
    const isUnchanged = () => lease?.metadata.resourceVersion === first.metadata.resourceVersion;
    await waitUntil(async () => {
      lease = await leases.read(name);
      return isUnchanged() ? [waiting] : [];
    }, leaseDurationSeconds);
    this.options.progress?.done?.(waiting);
    if (lease && !isUnchanged() && this.isOfOther(lease)) throw this.lockedBy(lease);
    return lease;
  }

  /** Renews the lease. If it was lost, the next {@link hold} reports that. */
  private renew(): Promise<void> {
    return this.inTurn(async () => {
      if (!this.renewal) return;
      const startedMs = Date.now();
      const seen = await observe(() => this.withLeases((leases) => this.changeOwn(leases, { renewTime: leaseTime() })));
      if (seen.isKnown && seen.value) this.renewedMs = startedMs;
    });
  }

  private async changeOwn(leases: Leases, spec: NonNullable<Lease["spec"]>): Promise<boolean> {
    const lease = await leases.read(name);
    return lease?.spec?.holderIdentity === this.identity && leases.change(name, spec, lease);
  }

  private stopRenewing(): void {
    clearInterval(this.renewal);
    this.renewal = undefined;
    this.renewedMs = Number.NEGATIVE_INFINITY;
    running.delete(this.identity);
  }

  private isOfOther({ spec }: Lease): boolean {
    return Boolean(spec?.holderIdentity) && spec?.holderIdentity !== this.identity;
  }

  private lockedBy({ spec }: Lease): LockedError {
    return new LockedError(
      `another run is changing the nodes of cluster ${this.options.cluster.name} (${spec?.holderIdentity})`,
      "; wait until it has ended",
    );
  }

  private async withLeases<T>(work: (leases: Leases) => Promise<T>): Promise<T> {
    const attempt = () => work(new Leases(this.live.kubectl));
    try {
      return await attempt();
    } catch (error) {
      if (!failedWith(error, "unauthorized", "tls")) throw error;
      // Retry with a new `LiveCluster`, because it caches its kubeconfig, which a rotation of credentials invalidates.
      this.live = new LiveCluster(this.options.cluster);
      return attempt();
    }
  }

  private async inTurn(work: () => Promise<void>): Promise<void> {
    const done = await this.requests.acquire();
    await work().finally(done);
  }
}
