/** Reads the progress of a pushed commit: the sync of Argo CD or Flux, the add-ons, and the downstream clusters. */

import type { KubeconfigText } from "../../../model/kubeconfig.ts";
import { resourceTypes } from "../../../operations/clients/custom-objects.ts";
import { type Kubectl, listType, withKubectl } from "../../../operations/clients/kubectl.ts";
import { type Machine, parseMachines } from "../../../operations/managed/machines.ts";
import { observePlatform } from "../../../operations/observed/platform/read.ts";
import type { ExpectedPlatform, PlatformHealth } from "../../../operations/observed/platform/types.ts";
import { readWaits } from "../../downstream/operations/control-plane-waits.ts";
import type { ControlPlaneObject } from "../../downstream/operations/control-planes.ts";
import { readClusters } from "../../downstream/operations/pause.ts";
import { type Commit, requestSync, type SyncGoal, unsynced } from "../../gitops/operations/git-sync.ts";

export interface Pool {
  metadata: { namespace: string; generation?: number };
  spec: { replicas?: number };
  status?: { observedGeneration?: number; upToDateReplicas?: number };
}

interface DownstreamProgress {
  waits: Awaited<ReturnType<typeof readWaits>>;
  objects: Awaited<ReturnType<typeof readClusters>>;
  owners: ControlPlaneObject[];
  pools: Pool[];
  machines: Machine[];
}

export interface GitRollout {
  unsynced(commit: Commit, goal: SyncGoal): Promise<string[]>;
  requestSync(commit: Commit, paths: readonly string[]): Promise<void>;
  platform(expected: ExpectedPlatform, secrets: () => Promise<readonly string[]>): Promise<PlatformHealth>;
  downstream(clusters: readonly string[]): Promise<DownstreamProgress>;
}

/**
 * Runs `work` with the requests that follow a commit's rollout in a cluster.
 * @param purpose start of the message if `work` fails
 */
export function withGitRollout<T>(
  kubeconfig: KubeconfigText,
  purpose: string,
  work: (rollout: GitRollout) => Promise<T>,
): Promise<T> {
  return withKubectl(kubeconfig, purpose, (kubectl) =>
    work({
      unsynced: (commit, goal) => unsynced(kubectl, commit, goal),
      requestSync: (commit, paths) => requestSync(kubectl, commit, paths),
      platform: (expected, secrets) => observePlatform(kubectl, expected, secrets),
      downstream: (clusters) => readProgress(kubectl, clusters),
    }),
  );
}

async function readProgress(kubectl: Kubectl, clusters: readonly string[]): Promise<DownstreamProgress> {
  const waits = await readWaits(kubectl, clusters);
  const objects = await readClusters(kubectl);
  const owners = await listType<ControlPlaneObject>(kubectl, resourceTypes.controlPlane);
  const pools = await listType<Pool>(kubectl, "machinedeployments.cluster.x-k8s.io");
  const machines = parseMachines(await kubectl("get", resourceTypes.machine, "--all-namespaces", "--output", "json"));
  return { waits, objects, owners, pools, machines };
}
