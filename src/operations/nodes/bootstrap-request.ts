/** Request for the bootstrap program. Components import it without loading the program itself. */
import type { NodeAddress } from "../clients/talosctl.ts";

/** Command that starts the program in the project folder. */
export const bootstrapProgram = "node components/talos-cluster/lifecycle/bootstrap.ts";

/** Command for an existing cluster: it only waits and does not bootstrap. */
export const joinProgram = `${bootstrapProgram} join`;

/** Environment variable with the number of reverted upgrades. The program ignores it. */
export const revertsKey = "ORRERY_REVERTS";

/** Environment variable with the time of the last repair, in a command without a program. */
export const repairedKey = "ORRERY_REPAIRED";

export interface BootstrapRequest {
  cluster: string;
  talos: string;
  /** Control planes sorted by suffix. The first one is bootstrapped. */
  controlPlanes: NodeAddress[];
  timeoutSeconds: number;
}
