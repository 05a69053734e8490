import type { TalosClusterArgs } from "../../../components/talos-cluster/args.ts";
import { withoutDigest } from "../../../components/talos-image/image-names.ts";
import { planImage } from "../../../components/talos-image/image-plan.ts";
import { canaryImageOf } from "../../../components/talos-image/resource-names.ts";
import { TalosImage } from "../../../components/talos-image.ts";
import type { SharedFacts } from "../../model/facts.ts";
import { types } from "../../model/resource-types.ts";
import type { CheckedPlan } from "./checked-plan.ts";
import { imageArgs } from "./component-args.ts";
import type { Placement } from "./placement.ts";

/** Creates the Talos installer images for the canaries, the nodes that are upgraded first; undefined without any. */
export function canaryImages(
  plan: CheckedPlan,
  available: SharedFacts,
  place: Placement,
): TalosClusterArgs["canaries"] {
  if (!plan.canaries) return undefined;
  const { nodes, release, facts } = plan.canaries;
  const { published } = planImage(release, plan.shared.proxmox);
  // While the cluster waits for its staging cluster, the stack `shared` can already publish a later release. So also
  // look for the installer's digest among those that the canaries already have.
  const pinned = [
    available.images[facts.releaseName]?.installer ?? "",
    ...Object.values(plan.deployed.canaries?.installers ?? {}),
  ];
  const installer = pinned.find((each) => withoutDigest(each) === published.installer) ?? published.installer;
  const args = { ...imageArgs({ ...plan, facts }), published: { ...published, installer } };
  const name = canaryImageOf(facts.name);
  const image = new TalosImage(name, args, place(types.talosImage, name));
  const own = { ...image.metalInstallers, ...image.vmInstallers };
  return { nodes, release, installers: Object.fromEntries(nodes.map((node) => [node, own[node] ?? installer])) };
}
