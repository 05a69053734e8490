/** Deployed downstream clusters keep their pools until the stack file names others. Only the state shows that. */

import type { Planned } from "../../../../cli/doctor/findings.ts";
import type { Deployed } from "../../../../model/facts.ts";
import { observe } from "../../../../model/observation.ts";
import { checkCluster } from "../../../../program/plan/plan.ts";

type AccessReader = (stack: string) => Promise<Deployed["downstreamAccess"]>;

/** Keeps the plan of a stack whose state cannot be read, which is another check's finding. */
export async function withDeployedPools<T extends Planned>(planned: T, read: AccessReader): Promise<T> {
  const plans = { ...planned.plans };
  for (const [stack, { config }] of Object.entries(plans)) {
    const { proxmox } = config.downstream ?? {};
    if (!proxmox || (proxmox.pool !== undefined && proxmox.templatePool !== undefined)) continue;
    const seen = await observe(() => read(stack));
    if (!seen.isKnown || !seen.value?.sharesPool) continue;
    const { plan } = checkCluster(stack, planned.files, { downstreamAccess: seen.value });
    if (plan) plans[stack] = plan;
  }
  return { ...planned, plans };
}
