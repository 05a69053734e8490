import { isDeepStrictEqual } from "node:util";
import { withoutDigest } from "../../../../components/talos-image/image-names.ts";
import { installerOf } from "../../../../components/talos-image/image-plan.ts";
import type { ClusterFacts, Deployed, NodePlan } from "../../../model/facts.ts";
import type { NodeImage } from "../../../model/node-image.ts";

/**
 * Marks a cluster as upgrading if a failed `up` began to change a node's image, and the user has since reverted the
 * stack file. Pulumi then sees no change, although the node may run the new image and need a rollback.
 */
export function withRevertedImages(deployed: Deployed, { nodes, release }: ClusterFacts): Deployed {
  const { published } = deployed.release ?? {};
  if (!published || deployed.upgradingTo) return deployed;
  const isReverted = (node: NodePlan) => {
    const { image: started, address, isOffline } = deployed.nodes.get(node.name) ?? {};
    if (!started || address === undefined || isOffline || node.isOffline) return false;
    if (isDeepStrictEqual(contentOf(started), contentOf(node.image ?? started))) return false;
    const last = published.metalInstallers?.[node.name] ?? published.vmInstallers?.[node.name] ?? published.installer;
    return [last, withoutDigest(last)].includes(installerOf(release, node));
  };
  const { talos, kubernetes } = release;
  return nodes.some(isReverted) ? { ...deployed, upgradingTo: { talos, kubernetes } } : deployed;
}

function contentOf({ extensions, overlay, kernelArguments, installer }: NodeImage): unknown[] {
  return [extensions, overlay, kernelArguments, installer];
}
