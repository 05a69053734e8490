import type { OtherVms } from "../../../../cli/doctor/doctor.ts";
import type { ClusterPlan } from "../../../../program/plan/plan.ts";
import { withAccess } from "../../infrastructure/cluster-api-access.ts";
import { ownPools } from "../../plan/resource-pools.ts";

/** Returns where the machines of downstream clusters and their templates are created. */
export function placeOf({ config, shared, downstream }: ClusterPlan) {
  const { pool, templatePool, hosts, storage } =
    (downstream?.settings ?? (config.downstream && withAccess(config.downstream, shared)))?.proxmox ?? {};
  return {
    pool: pool || undefined,
    templatePool: templatePool || undefined,
    hosts: hosts ?? Object.keys(shared.proxmox.hosts),
    storage: storage ?? shared.proxmox.diskStorage,
  };
}

/** Returns the machines of a management cluster's downstream clusters, and their templates. */
export function machinesOf(plan: ClusterPlan): OtherVms | undefined {
  if (!plan.downstream) return undefined;
  const { pool, templatePool, hosts } = placeOf(plan);
  const { templates } = plan.downstream;
  const { network } = plan.config.downstream ?? {};
  return {
    hosts,
    pools: [pool, templatePool, ...ownPools(plan)],
    templateStorages: templates.map(({ storage }) => storage),
    link: network && templates.length > 0 ? { ...network, vlanId: network.vlanId || undefined } : undefined,
    omitFrom: (whole) => ({ ...whole, downstream: undefined }),
  };
}
