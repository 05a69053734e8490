/**
 * Saves the keys of each downstream cluster with backups in the state, and puts them back.
 * They open its etcd snapshots.
 * Source: github.com/siderolabs/cluster-api-bootstrap-provider-talos, v0.6.12: controllers/secrets.go (it only generates
 * keys if the Secret `<name>-talos` does not exist, and derives `<name>-ca` and the talosconfig from them).
 */
import { valueAt } from "../../../config/schema-tree.ts";
import { clusterLabel } from "../../../model/downstream-names.ts";
import type { Deployed } from "../../../model/facts.ts";
import type { KubeconfigText } from "../../../model/kubeconfig.ts";
import { explained } from "../../../model/message.ts";
import { readObject } from "../../../operations/clients/kubectl.ts";
import { LiveCluster } from "../../../operations/clients/live-cluster.ts";
import type { DataObject } from "../../../operations/clients/objects.ts";
import { createMissing } from "../../../operations/clients/write-objects.ts";

/** Environment of the command without a script that holds the copy. */
export interface KeysEnvironment {
  ORRERY_KEYS_OF: string;
  /** The Secret's `bundle`, in Base64; secret. Empty while the cluster has no keys. */
  ORRERY_KEYS: string;
}

/** Returns the copies by the names of their clusters. */
export function savedKeys({ resources }: Pick<Deployed, "resources">): Map<string, string> {
  const entries = [...resources].flatMap(({ outputs }): [string, string][] => {
    const { ORRERY_KEYS_OF: cluster, ORRERY_KEYS: keys = "" } = (valueAt(outputs, ["environment"]) ??
      {}) as Partial<KeysEnvironment>;
    return cluster ? [[cluster, keys]] : [];
  });
  return new Map(entries);
}

/**
 * Reads a downstream cluster's Talos secrets; undefined if it has none yet.
 * @param management its management cluster's kubeconfig
 */
export async function readKeys(management: KubeconfigText, cluster: string): Promise<string | undefined> {
  const { kubectl } = LiveCluster.at(management);
  const request = readObject<DataObject>(kubectl, "secret", `${cluster}-talos`, "--namespace", cluster);
  return (await explained("cannot read them", request))?.data?.bundle;
}

/** Gives a cluster its keys before Cluster API creates it again. Existing keys stay. */
export function putKeysBack(management: KubeconfigText, cluster: string, keys: string): Promise<void> {
  const { kubectl } = LiveCluster.at(management);
  const create = async (): Promise<void> => {
    await createMissing(kubectl, { apiVersion: "v1", kind: "Namespace", metadata: { name: cluster } });
    const metadata = { name: `${cluster}-talos`, namespace: cluster, labels: { [clusterLabel]: cluster } };
    await createMissing(kubectl, { apiVersion: "v1", kind: "Secret", metadata, data: { bundle: keys } });
  };
  return explained(`cannot give ${cluster} its keys`, create());
}
