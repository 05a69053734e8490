/** Reads the progress of a pushed commit: the sync of Argo CD or Flux, and the add-ons. */

import type { KubeconfigText } from "../../../model/kubeconfig.ts";
import type { Kubectl } from "../../../operations/clients/kubectl.ts";
import { LiveCluster } from "../../../operations/clients/live-cluster.ts";
import { observePlatform } from "../../../operations/observed/platform/read.ts";
import type { ExpectedPlatform, PlatformHealth } from "../../../operations/observed/platform/types.ts";
import { type Commit, requestSync, type SyncGoal, unsynced } from "../../gitops/operations/git-sync.ts";

export interface GitRollout {
  unsynced(commit: Commit, goal: SyncGoal): Promise<string[]>;
  requestSync(commit: Commit, paths: readonly string[]): Promise<void>;
  platform(expected: ExpectedPlatform, secrets: () => Promise<readonly string[]>): Promise<PlatformHealth>;
  /** Reads the progress of the files of another feature. */
  read<T>(reader: (kubectl: Kubectl) => Promise<T>): Promise<T>;
}

/** Returns the requests that follow a commit's rollout in a cluster. */
export function gitRollout(kubeconfig: KubeconfigText): GitRollout {
  const { kubectl } = LiveCluster.at(kubeconfig);
  return {
    unsynced: (commit, goal) => unsynced(kubectl, commit, goal),
    requestSync: (commit, paths) => requestSync(kubectl, commit, paths),
    platform: (expected, secrets) => observePlatform(kubectl, expected, secrets),
    read: (reader) => reader(kubectl),
  };
}
