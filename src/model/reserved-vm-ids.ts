/** The VM IDs that a cluster reserves for the machines of the clusters that it manages. */

/** Number of VM IDs per cluster: 25 of the management cluster's 1000, from 501 on. */
const vmIdsPerCluster = 25;
const firstVmNumber = 501;

export function vmIdRange(
  managementId: number,
  id: number,
  count: number = vmIdsPerCluster,
): { start: number; end: number } {
  const start = managementId * 1000 + firstVmNumber + (id - 1) * vmIdsPerCluster;
  return { start, end: start + count - 1 };
}

/** Returns the ID of the management cluster whose machines can have a VM ID; undefined if none can. */
export function managementIdOf(vmId: number): number | undefined {
  const id = Math.floor((vmId - firstVmNumber) / 1000);
  return id > 0 && vmId <= (id + 1) * 1000 ? id : undefined;
}
