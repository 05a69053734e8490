/** Keys of the clusters in the lab's state: the cluster ID of Talos, or `<ID of the management cluster>/<name>`. */

/** The ID is base64 and can contain `/`. It ends with `=`, which a name cannot contain. */
const downstreamName = /\/([a-z0-9][a-z0-9.-]*)$/;

export function downstreamKey(clusterId: string, name: string): string {
  return `${clusterId}/${name}`;
}

/** Returns the ID of a cluster, or the ID of its management cluster and its name. */
export function parseClusterKey(key: string): { clusterId: string; downstream?: string } {
  const match = downstreamName.exec(key);
  return match ? { clusterId: key.slice(0, match.index), downstream: match[1] } : { clusterId: key };
}
