/** Reports PVCs whose volumes no node can use, such as after a recovery on other hosts. Kubernetes keeps them bound. */
import type { NodeObject, VolumeObject } from "../clients/objects.ts";
import { claimLabel } from "../clients/persistent-volumes.ts";
import { strandedGuide } from "../guards/stranded-volumes.ts";
import { canUse, describePlace } from "../observed/storage/volume-affinity.ts";
import { isPinned } from "../observed/storage/volume-copies.ts";
import type { ClusterView } from "./cluster-view.ts";
import type { Finding } from "./finding.ts";

export async function strandedFindings({ list, nodes: ready }: ClusterView): Promise<Finding[]> {
  const labeled = ({ metadata: { name, labels = {} } }: NodeObject) => ({ name, labels });
  const suspects = (await list<VolumeObject>("persistentvolumes")).flatMap((volume) => {
    const affinity = volume.status?.phase === "Bound" && volume.spec.nodeAffinity?.required;
    return affinity && !ready.some((node) => canUse(labeled(node), affinity)) ? { volume, affinity } : [];
  });
  // Compare with all nodes now, because nodes that are not ready are reported elsewhere. So are volumes that were lost
  // with their node.
  const nodes = suspects.length > 0 ? (await list<NodeObject>("nodes")).map(labeled) : [];
  return suspects
    .filter(({ volume, affinity }) => !isPinned(volume, nodes) && !nodes.some((node) => canUse(node, affinity)))
    .map(({ volume, affinity }) => ({
      kind: "volume-affinity",
      subject: claimLabel(volume),
      reason: `its volume requires a node ${describePlace(affinity)}, and there is none`,
      next: () => `keep the PVC, and add such a node: ${strandedGuide}`,
    }));
}
