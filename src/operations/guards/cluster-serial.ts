/**
 * Detects an outdated copy of a Pulumi state. Each state has a serial, which is a timestamp in milliseconds, and a
 * Lease in the cluster holds the serial of the state that last deployed the cluster.
 */
import { hostname } from "node:os";
import { cliWithoutStack, orrery } from "../../config/command-name.ts";
import { printable } from "../../config/printable.ts";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { type Observation, observe } from "../../model/observation.ts";
import type { RunningCluster } from "../clients/cluster-description.ts";
import { type Lease, Leases, leaseTime } from "../clients/leases.ts";
import { LiveCluster } from "../clients/live-cluster.ts";

const name = "orrery-state";

export interface SerialAccess {
  /** The first kubeconfig to try, because it needs no access to Talos. */
  kubeconfig: KubeconfigText | undefined;
  /**
   * If `kubeconfig` fails, a node of this cluster issues another one, which also works after a rotation of credentials
   * and without the virtual IP. @default no fallback
   */
  cluster?: RunningCluster | undefined;
  /** Timeout for each of the two kubeconfigs. @default 10 */
  timeoutSeconds?: number;
}

export interface LastDeployment {
  /** 0 if the cluster has no such Lease. */
  serial: number;
  /** Host name of the computer that ran the deployment. */
  host: string;
}

export function readLastDeployment(access: SerialAccess): Promise<Observation<LastDeployment>> {
  return withLeases(access, async (leases) => deploymentIn(await leases.read(name)));
}

/**
 * Writes a serial to the Lease, unless that has a higher one. The serial must already be saved in Pulumi's backend:
 * otherwise, a killed run would leave no state that the cluster accepts.
 * @returns the previous content of the Lease
 */
export function recordSerial(access: SerialAccess, serial: number): Promise<Observation<LastDeployment>> {
  const spec = { holderIdentity: hostname(), renewTime: leaseTime(serial) };
  return withLeases(access, async (leases) => {
    // Retry after a failed write, which means that another run was faster.
    for (;;) {
      const lease = await leases.read(name);
      const last = deploymentIn(lease);
      if (last.serial >= serial) return last;
      if (await (lease ? leases.change(name, spec, lease) : leases.create(name, spec))) return last;
    }
  });
}

/**
 * Returns why a state with the serial `own` must not change its cluster. There is no objection if the cluster does not
 * answer, because `up` may be needed to repair it, or if it has a lower serial, as after a restore of etcd.
 */
export function olderStateProblem(
  stack: string,
  own: number | undefined,
  last: Observation<LastDeployment>,
): string | undefined {
  if (own === undefined || !last.isKnown || last.value.serial <= own) return undefined;
  const { host, serial } = last.value;
  return (
    `the state of stack ${stack} is an older copy: another one has deployed the cluster from ${printable(host)} at ${new Date(serial).toISOString()}; ` +
    `use the backend that has it (\`${cliWithoutStack("pulumi")} whoami --verbose\` shows the one in use), or get it with ${orrery("recover --state-only --key <file>")}; ` +
    `if it is lost, or this state is the right one, run ${orrery(`backup ${stack} --accept-states`)}`
  );
}

function deploymentIn(lease: Lease | undefined): LastDeployment {
  return { serial: Date.parse(lease?.spec?.renewTime ?? "") || 0, host: lease?.spec?.holderIdentity ?? "" };
}

async function withLeases<T>(
  { kubeconfig, cluster, timeoutSeconds: seconds = 10 }: SerialAccess,
  work: (leases: Leases) => Promise<T>,
): Promise<Observation<T>> {
  const direct = await observe(() => {
    if (!kubeconfig) throw new Error("the state has no kubeconfig");
    return work(new Leases(LiveCluster.at(kubeconfig, { seconds }).kubectl));
  });
  if (direct.isKnown || !cluster) return direct;
  return observe(() => work(new Leases(new LiveCluster(cluster, { seconds }).kubectl)));
}
