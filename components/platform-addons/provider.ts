import { Provider } from "@pulumi/kubernetes/provider.js";
import * as pulumi from "@pulumi/pulumi";
import type { PlatformAddonsArgs } from "./args.ts";

/** Creates the Kubernetes provider of a cluster. */
export function createProvider(
  name: string,
  { facts, kubeconfig }: PlatformAddonsArgs,
  opts: pulumi.ResourceOptions,
): Provider {
  const args = {
    kubeconfig: pulumi.secret(kubeconfig),
    // Identifies the cluster, so that a new kubeconfig updates the provider instead of replacing all resources.
    clusterIdentifier: `${facts.name}-${facts.addresses.clusterId}`,
    // Adopts objects that an interrupted run created but did not record.
    upsertExistingObjects: true,
    // Takes over fields that have another manager, such as Argo CD, Crossplane or the autoscaler of a downstream
    // cluster. Otherwise, Pulumi could not change their values.
    enablePatchForce: true,
    // Updates Secrets in place. A replacement would delete the Secret while pods use it.
    enableSecretMutable: true,
    // The same for ConfigMaps, which Argo CD, Flux or Sveltos read.
    enableConfigMapMutable: true,
    // `deleteUnreachable` and `skipUpdateUnreachable` stay disabled. `deleteUnreachable` deletes everything from the
    // state if the API is unavailable during a refresh, and `skipUpdateUnreachable` skips changes silently. Unchanged
    // add-ons don't need the API, so an outage doesn't block the changes that repair it. Users can still enable
    // `deleteUnreachable` with its environment variable, which the provider's error suggests for a lost cluster.
    // `skipUpdateUnreachable: false` is only passed if that option's environment variable is set, because always
    // passing it would update every deployed provider.
    ...(process.env.PULUMI_K8S_SKIP_UPDATE_UNREACHABLE ? { skipUpdateUnreachable: false } : {}),
  };
  return new Provider(`${name}-kubernetes`, args, opts);
}
