import { DownstreamClusters } from "../components/downstream-clusters.ts";
import { Network } from "../components/network.ts";
import { PlatformAddons } from "../components/platform-addons.ts";
import { TalosCluster } from "../components/talos-cluster.ts";
import { TalosImage } from "../components/talos-image.ts";
import type { StackFiles } from "../config/index.ts";
import { types } from "../facts/resource-types.ts";
import { beforeRestore } from "./cluster/before-restore.ts";
import { canaryImages } from "./cluster/canary-images.ts";
import { checkedPlan } from "./cluster/checked-plan.ts";
import { ciliumOrder } from "./cluster/cilium-order.ts";
import { downstreamArgs, imageArgs, networkArgs, platformArgs, talosArgs } from "./cluster/component-args.ts";
import { keepEarlierKeys } from "./cluster/earlier-keys.ts";
import { netbootOrder } from "./cluster/netboot-order.ts";
import { clusterOutputs } from "./cluster/outputs.ts";
import { placementOf } from "./cluster/placement.ts";
import { beforeAddons } from "./cluster/repair-order.ts";
import type { ClusterRun } from "./cluster/run.ts";
import { readSurroundings } from "./cluster/surroundings.ts";
import { guardEmptyData } from "./guards/empty-data.ts";
import type { Outputs } from "./options.ts";

/** Creates a cluster stack: the image of its release, its network, the Talos cluster and its platform. */
export async function cluster(stack: string, files: StackFiles, args: ClusterRun): Promise<Outputs> {
  await keepEarlierKeys(stack, args);
  const surroundings = await readSurroundings(stack, files, args);
  // An import expects VMs that the state does not have.
  const plan = await checkedPlan(stack, files, args.importing ? { ...surroundings, guests: [] } : surroundings, args);
  const { name } = plan.facts;
  const place = await placementOf(name, args);
  const order = ciliumOrder(plan);
  const netboot = netbootOrder(stack, plan);

  const image = new TalosImage(name, imageArgs(plan), place(types.talosImage));
  const canaries = canaryImages(plan, surroundings.available, place);
  const network = new Network(name, networkArgs(plan), place(types.network));
  const { preflight } = args.deployedStack;
  if (preflight) preflight.thenRequire(() => network.requireRules());
  else if (!plan.destroying && !plan.importing) await network.requireRules();
  const { awaitsEtcd } = plan.recovery ?? {};
  const forNodes = awaitsEtcd ? {} : { ...order.forNodes, ...netboot.forNodes };
  const talos = new TalosCluster(
    name,
    { ...talosArgs(plan, image, network), ...forNodes, canaries, awaitsEtcd },
    place(types.talosCluster),
  );
  if (awaitsEtcd) return beforeRestore(plan, talos, place(types.platformAddons));
  guardEmptyData(plan, talos.kubeconfig);
  const platform = new PlatformAddons(
    name,
    { ...platformArgs(plan, talos), ...order.forAddons(talos), configurations: talos.configurations },
    // Deleting the cluster also deletes everything that runs in it.
    { ...place(types.platformAddons), dependsOn: beforeAddons(plan, talos, forNodes), deletedWith: talos },
  );
  order.resolve(platform);
  netboot.resolve(platform);

  const downstream = downstreamArgs(plan, { network, talos, platform });
  if (downstream) new DownstreamClusters(name, downstream, place(types.downstreamClusters));
  await preflight?.run();
  args.own?.onComponents({ talos, platform });

  return clusterOutputs(plan, { image, network, talos, platform }, canaries);
}
