import { Network } from "../components/network.ts";
import { PlatformAddons } from "../components/platform-addons.ts";
import type { StackPlan } from "../components/stack-plan.ts";
import { TalosCluster } from "../components/talos-cluster.ts";
import { TalosImage } from "../components/talos-image.ts";
import type { StackFiles } from "../config/index.ts";
import { outputsBeforeRestore } from "./cluster/before-restore.ts";
import { checkedPlan } from "./cluster/checked-plan.ts";
import { composeCluster } from "./cluster/composition.ts";
import { keepEarlierKeys } from "./cluster/earlier-keys.ts";
import { changeNodes, clusterOutputs } from "./cluster/outputs.ts";
import type { ClusterRun } from "./cluster/run.ts";
import { readSurroundings } from "./cluster/surroundings.ts";
import type { Outputs } from "./options.ts";

/** The components of a cluster, unless the site's program passes its own function `compose`. */
export function defaultComponents(plan: StackPlan): undefined {
  const image = new TalosImage(plan.name, { plan });
  const network = new Network(plan.name, { plan });
  const cluster = new TalosCluster(plan.name, { plan, image, network });
  new PlatformAddons(plan.name, { plan, cluster });
}

/** Creates a cluster stack. `nodeChanges` in the result has the outputs that are only known after the nodes have changed. */
export async function cluster(stack: string, files: StackFiles, args: ClusterRun): Promise<Outputs> {
  await keepEarlierKeys(stack, args);
  const surroundings = await readSurroundings(stack, files, args);
  // An import expects VMs that the state does not have.
  const plan = await checkedPlan(stack, files, args.importing ? { ...surroundings, guests: [] } : surroundings, args);
  const composed = await composeCluster(plan, surroundings, args.compose ?? defaultComponents);
  if (plan.recovery?.awaitsEtcd) return outputsBeforeRestore(plan, composed.talos);
  return { ...clusterOutputs(plan, composed), nodeChanges: changeNodes(plan, composed) };
}
