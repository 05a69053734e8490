import { aboutStack } from "../../config/hint-context.ts";
import { readVolumeCauses } from "../../operations/observed/platform/volume-causes.ts";
import { nodesWithVolumes } from "../../talos/config/planned-volumes.ts";
import type { Folders } from "../project/folders.ts";
import { savedCluster } from "./etcd.ts";
import { type CheckResult, type Diagnosis, error, type Planned, resultOf } from "./findings.ts";

/**
 * Reports failed Talos user volumes. Returns nothing instead of "passed", because a cluster can be off or not deployed.
 */
export async function checkUserVolumes(plans: Planned["plans"], folders: Folders): Promise<CheckResult[]> {
  const reading = Object.entries(plans).map(async ([name, plan]): Promise<Diagnosis[]> => {
    const cluster = savedCluster(name, plan.facts, folders);
    const causes = cluster ? await aboutStack({ name }, () => readVolumeCauses(cluster, nodesWithVolumes(plan))) : [];
    return causes.flatMap(({ state, object, reason, next }) =>
      state === "failed" ? error(`${name}: ${object}: ${reason}`, next) : [],
    );
  });
  const findings = (await Promise.all(reading)).flat();
  return findings.length > 0 ? [resultOf("user volumes", findings)] : [];
}
