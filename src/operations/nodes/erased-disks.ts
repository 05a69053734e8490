/**
 * Calls the steps that Orrery's optional features run when a node gets empty disks, such as marking the PVCs that lose
 * their data.
 */
import { featureParts } from "../../features.ts";
import type { LiveCluster } from "../clients/live-cluster.ts";
import type { Erasure } from "../observed/storage/erased-claims.ts";

export interface ErasureAccess {
  live: LiveCluster;
  /** Receives failures. @default they are not reported, because a later attempt reports them */
  warn?: (message: string) => void;
}

/** Callbacks that a feature can implement as part of its `RunSteps`. `folder` has the cluster's local files. */
export interface ErasureSteps {
  /** Runs before a pod can use the new disks. It gets no access while the cluster has no Kubernetes API. */
  beforeErasure?(folder: string, node: string, erasure: Erasure, access: ErasureAccess | undefined): Promise<void>;
  /** Finishes what earlier calls could not, once the cluster answers. It never throws. */
  catchUpOnErasures?(folder: string, access: ErasureAccess): Promise<void>;
}

function erasureSteps(): readonly ErasureSteps[] {
  return featureParts("run");
}

export async function beforeErasure(...args: Parameters<Required<ErasureSteps>["beforeErasure"]>): Promise<void> {
  for (const feature of erasureSteps()) await feature.beforeErasure?.(...args);
}

/**
 * Lets the features finish their steps for disks that were erased earlier.
 * @param folder with the local notes about erased disks; undefined if the run keeps none
 */
export async function catchUpOnErasures(folder: string | undefined, access: ErasureAccess): Promise<void> {
  if (folder !== undefined) for (const feature of erasureSteps()) await feature.catchUpOnErasures?.(folder, access);
}

export function describeUnmarked(node: string, reason: string): string {
  return `cannot record which PVCs lose their data with the disks of ${node}: ${reason}; check its LVM, ZFS, hostPath and local volumes, and restore a backup from before the loss`;
}
