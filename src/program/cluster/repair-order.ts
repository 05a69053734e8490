import type { Command } from "@pulumi/command/local/command.js";
import * as pulumi from "@pulumi/pulumi";
import type { TalosClusterArgs } from "../../../components/talos-cluster/args.ts";
import type { TalosCluster } from "../../../components/talos-cluster.ts";
import { observe } from "../../model/observation.ts";
import { LiveCluster } from "../../operations/clients/live-cluster.ts";
import { knownValue } from "../../operations/hooks/after-up.ts";
import { engineCommand } from "../../operations/hooks/engine-command.ts";
import { whileAnswering } from "../../util/idle-timeout.ts";
import type { CheckedPlan } from "./checked-plan.ts";
import { keepsNodes } from "./outputs.ts";

type ForNodes = Pick<TalosClusterArgs, "cilium" | "netboot">;

export function areAddonsFirst({ cilium, netboot }: ForNodes): boolean {
  return cilium !== undefined || Boolean(netboot?.nodes.length);
}

/**
 * Returns the dependency of the add-ons. While Kubernetes is down, the add-ons also wait until `up` has repaired the
 * nodes. Otherwise, a changed add-on would fail and end the run before the nodes are repaired, or prepared for an etcd
 * restore. If the cluster didn't answer earlier, the check for an outdated copy of the state is repeated first.
 * @param forNodes the add-ons that must be deployed before the nodes
 */
export function beforeAddons(
  plan: CheckedPlan,
  talos: TalosCluster,
  forNodes: ForNodes,
): pulumi.Input<pulumi.Resource> {
  const { kubeconfig } = plan.deployed;
  if (pulumi.runtime.isDryRun() || keepsNodes(plan)) return talos.ready;
  const { verb, continuesOnError } = engineCommand();
  const repaired = async (): Promise<void> => {
    if (!kubeconfig || areAddonsFirst(forNodes)) return;
    const { kubernetes } = LiveCluster.at(kubeconfig());
    const isReady = await whileAnswering(() => observe(() => kubernetes.ready()));
    if (!(isReady?.isKnown && isReady.value)) await talos.lifecycle.whenSettled;
  };
  return repaired().then(async () => {
    await plan.deployment?.retry(talos.kubeconfig);
    if (verb === "up" && continuesOnError) await requireNodeSteps(talos);
    return talos.ready;
  });
}

/**
 * Ends a run with `--continue-on-error` in which a step of the nodes has failed. Pulumi would skip all add-ons, but it
 * crashes when it skips their Kubernetes provider.
 * Source: github.com/pulumi/pulumi, v3.280.0: pkg/resource/deploy/step.go (`SameStep.Skip`, `dryRunOutputs`).
 */
async function requireNodeSteps({ ready, kubeconfig }: TalosCluster): Promise<void> {
  // A skipped resource keeps its stored outputs, so test `archive`, which is absent and thus becomes unknown.
  const isDone = pulumi.all([(ready as Command).archive, kubeconfig]).apply(() => true);
  if (!(await knownValue(pulumi.recover(isDone, () => false))))
    throw new pulumi.RunError("the add-ons were skipped, because the nodes have not finished their changes");
}
