/**
 * The command line and input of the program that bootstraps etcd. They are in a separate file, so that Pulumi
 * components can import them without loading the program.
 */
import type { NodeAddress } from "../clients/talosctl.ts";

/** Command that starts the program in the project folder. */
export const bootstrapProgram = "node components/talos-cluster/lifecycle/bootstrap.ts";

/** Command for an existing cluster: it only waits and does not bootstrap. */
export const joinProgram = `${bootstrapProgram} join`;

/** Environment variable of the bootstrap command with the number of reverted upgrades. The program does not read it. */
export const revertsKey = "ORRERY_REVERTS";

/**
 * Environment variable with the time at which `up` last repaired a node. `repairs.ts` changes it on a command resource
 * that runs nothing, because Pulumi's reaction shows whether the run is an update.
 */
export const repairedKey = "ORRERY_REPAIRED";

export interface BootstrapRequest {
  cluster: string;
  talos: string;
  /** Control plane nodes, sorted by their number in the cluster. The first one is bootstrapped. */
  controlPlanes: NodeAddress[];
  timeoutSeconds: number;
}
