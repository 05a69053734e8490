import type { ClusterPlan } from "./cluster-plan.ts";

/** Returns whether a cluster can have tenants. @param child a downstream cluster; undefined for that of the stack */
export function hasCapsule({ config, addons, managed }: ClusterPlan, child: string | undefined): boolean {
  const planned = child === undefined ? addons : (managed?.find(({ name }) => name === child)?.addons ?? []);
  const provided = child === undefined ? config.provided : (config.downstream?.provided ?? []);
  return [...provided, ...planned.flatMap(({ provides }) => provides)].includes("crd:capsule.clastix.io");
}
