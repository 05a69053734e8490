/** Records which PVCs lose their data when a node gets new disks. */
import { shortName } from "../../../model/node-names.ts";
import type { Kubectl } from "../../clients/kubectl.ts";
import { type Erasure, erasedAnnotation, isErasedBy } from "../../observed/storage/erased-claims.ts";
import { readClaimCopies } from "../../observed/storage/volume-copies.ts";
import { isTemporary } from "./coverage.ts";
import { mergeInto } from "./objects.ts";
import { Mover } from "./volsync/mover.ts";

/** Also ends their scheduled backups, which would save the empty volume as the latest one. */
export async function markErased(node: string, erasure: Erasure, kubectl: Kubectl): Promise<void> {
  const { located, volumes = [] } = await readClaimCopies(kubectl);
  const erased = located.flatMap(({ claim, copies }) => {
    const volume = volumes.find(({ metadata }) => metadata.name === claim.spec.volumeName);
    const isOnNode = copies.every((copy) => shortName(copy.node) === shortName(node));
    return volume && isOnNode && !isTemporary(claim) && isErasedBy(erasure, volume) ? claim.metadata : [];
  });
  for (const { name, namespace, uid } of erased) {
    const metadata = { annotations: { [erasedAnnotation]: uid } };
    await mergeInto(kubectl, ["persistentvolumeclaims", name, "--namespace", namespace], { metadata });
  }
  for (const { name, namespace } of erased)
    await new Mover({ kind: "volume", namespace, name }, "backup", kubectl).remove();
}

export function describeUnmarked(node: string, reason: string): string {
  return `cannot record which PVCs lose their data with the disks of ${node}: ${reason}; check its LVM, ZFS, hostPath and local volumes, and restore a backup from before the loss`;
}
