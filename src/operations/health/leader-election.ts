/**
 * Checks that the controller manager and the scheduler work as leader. A standby is ready without starting its
 * controllers, so a setting that crashes the leader would go unnoticed until every control plane node has that setting.
 * Source: github.com/kubernetes/client-go, tools/leaderelection: a leader exits if it cannot renew its lease, and
 * candidates take a lease that has not changed for its duration. Each process has its own identity, `<host>_<UUID>`.
 */
import { cli, needsRealCluster } from "../../config/command-name.ts";
import { changedPathsOf } from "../../talos/config/configuration-diff.ts";
import { pause, type Unmet, waitClosely } from "../../util/wait.ts";
import type { MirrorPod } from "../clients/kubernetes-nodes.ts";
import { type LeaseSpec, Leases } from "../clients/leases.ts";
import type { Tools } from "../clients/live-cluster.ts";
import type { OperationOptions } from "../clients/operation.ts";
import { reporting } from "../clients/progress.ts";

const elected = { "kube-controller-manager": "controller manager", "kube-scheduler": "scheduler" };

/** Time for which a process must have been leader. It starts all its controllers within that time. */
export const provenSeconds = 20;
/** Time in which a leader renews its lease: every two seconds by default. */
const renewalSeconds = 3;
const renewalPollSeconds = 0.5;
/** Maximum number of handovers. Each handover restarts the leader, with a growing back-off. */
const mostHandovers = 3;
/** Minimum timeout, which is long enough for all handovers. */
const leastSeconds = 120;
/** A lease holder that never renews the lease, so that the leader exits and a standby takes over. */
const nobody = "orrery-handover";

/** Settings from which Talos derives the two static pods. */
const settings =
  /^(cluster\.(controllerManager|scheduler|network|externalCloudProvider|clusterName)|machine\.controlPlane|Kube(ControllerManager|Scheduler|Network))/;

/** Returns whether a change of a control plane's configuration affects its controller manager or scheduler. */
export function changesLeaders(running: string, next: string): boolean {
  return changedPathsOf(running, next).some((path) => settings.test(path));
}

/**
 * Waits until a controller manager and a scheduler work as leader, unless the rollout does not require readiness.
 * @param leaving see {@link Leaders}
 * @throws Error if they do not in time
 */
export async function waitForLeaders(
  {
    healthTimeoutSeconds,
    progress,
    requireReady,
  }: Pick<OperationOptions, "healthTimeoutSeconds" | "progress" | "requireReady">,
  tools: Tools,
  leaving?: string,
): Promise<void> {
  if (!requireReady) return;
  const leaders = new Leaders(leaving);
  const check = reporting("waiting for the leader election", progress, () => leaders.reasons(tools));
  const missing = await waitClosely(check, Math.max(healthTimeoutSeconds, leastSeconds));
  if (missing.length > 0) throw new Error(missing.join("; "));
}

/** Watches the two leader Leases across polls, and forces a new election while the leaving node holds one of them. */
export class Leaders {
  private readonly leaving?: string;
  private readonly handovers = new Map<string, number>();
  /** Holder at the first check, by component. It can be a process from before a reboot. */
  private readonly first = new Map<string, LeaseSpec["holderIdentity"]>();
  /** Last leader on another node than the leaving one, by component. */
  private readonly seen = new Map<string, string>();
  /** Node whose process has lost the leadership by itself, by component. */
  private readonly stopped = new Map<string, string>();

  /** @param leaving control plane that is about to change, and must therefore pass the leadership on. @default none */
  constructor(leaving?: string) {
    this.leaving = leaving;
  }

  /** Returns why no leader is known to work without the leaving node. @throws Error if Kubernetes does not answer */
  async reasons({ kubectl, kubernetes }: Tools): Promise<Unmet[]> {
    const pods = await kubernetes.mirrorPods();
    const leases = new Leases(kubectl);
    const checks = Object.entries(elected)
      .filter(([component]) => pods.some((pod) => this.isCandidate(pod, component)))
      .map(([component, what]) => this.check(component, what, leases));
    return (await Promise.all(checks)).flat();
  }

  private isCandidate({ name, isElected, waitsForApi }: MirrorPod, component: string): boolean {
    return isElected && !waitsForApi && name.startsWith(`${component}-`) && name !== `${component}-${this.leaving}`;
  }

  private async check(component: string, what: string, leases: Leases): Promise<Unmet[]> {
    const first = await this.read(component, leases);
    if (nodeOf(first.holderIdentity) === this.leaving) await this.handOver(component, leases);
    else if (heldSeconds(first) >= provenSeconds && first.holderIdentity !== nobody) {
      if (await this.renews(component, first, leases)) return [];
    }
    const node = this.stopped.get(component);
    if (node === undefined) {
      const text = `no ${what} ${this.leaving ? "on another control plane " : ""}has worked as leader yet`;
      return [{ text, phase: `the ${what} is taking over` }];
    }
    return [
      `the ${what} on ${node} stops when it becomes the leader, see ` +
        `\`${needsRealCluster(`${cli("kubectl")} -n kube-system logs --previous ${component}-${node}`)}\`; if a changed setting is the cause, revert it`,
    ];
  }

  /** Returns whether the holder renews its lease, which shows that it still runs. */
  private async renews(component: string, first: LeaseSpec, leases: Leases): Promise<boolean> {
    for (let waited = 0; waited < renewalSeconds; waited += renewalPollSeconds) {
      await pause(renewalPollSeconds);
      const { holderIdentity, renewTime } = await this.read(component, leases);
      if (holderIdentity !== first.holderIdentity) return false;
      if (renewTime !== first.renewTime) return true;
    }
    return false;
  }

  private async read(component: string, leases: Leases): Promise<LeaseSpec> {
    const { spec = {} } = (await leases.read(component)) ?? {};
    const [last, holder] = [this.seen.get(component), spec.holderIdentity];
    if (!this.first.has(component)) this.first.set(component, holder);
    const hasStopped = last !== undefined && last !== holder && last !== this.first.get(component);
    if (hasStopped) this.stopped.set(component, nodeOf(last));
    if (holder && holder !== nobody && nodeOf(holder) !== this.leaving) this.seen.set(component, holder);
    return spec;
  }

  private async handOver(component: string, leases: Leases): Promise<void> {
    const done = this.handovers.get(component) ?? 0;
    if (done >= mostHandovers) return;
    await leases.change(component, { holderIdentity: nobody });
    this.handovers.set(component, done + 1);
  }
}

function nodeOf(identity: LeaseSpec["holderIdentity"]): string {
  return identity?.replace(/[._].*/, "") ?? "";
}

/**
 * Returns how long the holder has had the lease. Both times are from the holder's clock, so clock skew has no effect.
 */
function heldSeconds({ acquireTime = "", renewTime = "" }: LeaseSpec): number {
  return (Date.parse(renewTime) - Date.parse(acquireTime)) / 1000;
}
