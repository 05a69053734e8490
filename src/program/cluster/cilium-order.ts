import type * as pulumi from "@pulumi/pulumi";
import type { PlatformAddons } from "../../../components/platform-addons.ts";
import type { TalosCluster } from "../../../components/talos-cluster.ts";
import { isCiliumFirst } from "../../operations/upgrade/upgrade-order.ts";
import { emptiedNodeOf } from "../mode.ts";
import type { CheckedPlan } from "./checked-plan.ts";

/** Arguments that reverse the usual order of nodes and Cilium; empty if the nodes go first. */
interface CiliumOrder {
  forNodes: { cilium?: Promise<pulumi.Resource[]>; hasCilium?: () => Promise<boolean> };
  forAddons(talos: TalosCluster): { nodes?: pulumi.Resource[] };
  /** Passes Cilium's resources to the waiting nodes, once `PlatformAddons` exists. */
  resolve(platform: PlatformAddons): void;
}

/**
 * Decides whether the nodes wait for Cilium, or Cilium for the nodes. Cilium may need an upgrade before Kubernetes,
 * whose version changes as soon as the first node gets its configuration. The first run of `orrery replace`, which
 * removes a node, keeps the stored order, because it uses `--target`, and the engine can't reverse the dependencies of
 * untargeted resources.
 */
export function ciliumOrder({ addons, deployed, facts, mode }: CheckedPlan): CiliumOrder {
  const isNetworkFirst =
    addons.some((addon) => addon.name === "cilium") &&
    (emptiedNodeOf(mode) === undefined
      ? deployed.release !== undefined && isCiliumFirst(deployed.release, facts.release)
      : deployed.isCiliumFirst === true);
  const platform = Promise.withResolvers<PlatformAddons>();
  const cilium = platform.promise.then((each) => each.resourcesOf("cilium"));
  const hasCilium = async () => (await platform.promise).hasCilium();
  return {
    forNodes: isNetworkFirst ? { cilium, hasCilium } : {},
    forAddons: (talos) => (isNetworkFirst ? { nodes: talos.lifecycle.configurations } : {}),
    resolve: platform.resolve,
  };
}
