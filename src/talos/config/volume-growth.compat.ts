/** Up to Orrery 1.4, a volume with `maxSizeGiB` could not grow. Its node keeps that configuration until it changes. */
import type { DeployedNode, NodePlan } from "../../model/facts.ts";

export function hasLimitedVolume({ settings }: NodePlan): boolean {
  return settings.userVolumes?.some(({ maxSizeGiB }) => maxSizeGiB) ?? false;
}

/**
 * Returns whether a node's limited volumes must be allowed to grow, because one of its disks has been enlarged. The
 * disk size is not in the configuration, so the Pulumi state stores this result as `growsVolumes` for later runs.
 */
export function mustGrowVolumes(node: NodePlan, before: DeployedNode | undefined): boolean {
  const hasLargerDisk = node.vm?.disks.some((disk) =>
    before?.disks?.some((old) => old.interface === disk.interface && old.sizeGiB < disk.sizeGiB),
  );
  return hasLimitedVolume(node) && Boolean(before?.growsVolumes || hasLargerDisk);
}
