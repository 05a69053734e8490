/** Finds the Helm release behind PVCs that an operator has created for an object of a chart, such as a database. */
import type { NamespaceContents } from "../namespace-contents.ts";
import type { LiveObject } from "../owner-inventory.ts";
import { releaseOf, type Volume } from "./claimed-volumes.ts";

/**
 * Sets `release` of each volume whose PVC has an owner in a Helm release, because uninstalling that deletes the PVC.
 * @param isWanted selects the namespaces to read
 * @throws Error if a request fails
 */
export async function withOwnerReleases(
  read: (namespace: string) => Promise<NamespaceContents>,
  volumes: readonly Volume[],
  isWanted: (namespace: string) => boolean,
): Promise<Volume[]> {
  const open = volumes.filter(({ owner, release, claim }) => owner && !release && isWanted(claim.namespace));
  const releases = new Map<Volume, string | undefined>();
  for (const [namespace, group] of Map.groupBy(open, ({ claim }) => claim.namespace)) {
    const { objects } = await read(namespace);
    for (const volume of group) releases.set(volume, releaseAbove(volume.owner, objects));
  }
  return volumes.map((volume) => ({ ...volume, release: volume.release ?? releases.get(volume) }));
}

function releaseAbove(owner: { kind: string; name: string } | undefined, objects: LiveObject[]): string | undefined {
  const found = objects.find(({ kind, metadata }) => kind === owner?.kind && metadata.name === owner.name);
  const others = objects.filter((each) => each !== found);
  return found && (releaseOf(found) ?? releaseAbove(found.metadata.ownerReferences?.[0], others));
}
