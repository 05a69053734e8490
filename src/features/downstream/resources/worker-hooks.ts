/** Makes `up` wait until changed workers have been replaced. The wait of Pulumi's provider can end before that begins. */

import * as pulumi from "@pulumi/pulumi";
import { aboutStack } from "../../../config/hint-context.ts";
import { explained } from "../../../model/message.ts";
import { LiveCluster } from "../../../operations/clients/live-cluster.ts";
import { hookLog, resourceHook, whenKnown } from "../../../operations/hooks/hooks.ts";
import { statusLog } from "../../../operations/hooks/status-log.ts";
import { reportMachines } from "../operations/machine-progress.ts";
import { waitForWorkers } from "../operations/worker-rollout.ts";
import type { DeletionArgs } from "./cluster-deletion.ts";
import type { MachinePreflightArgs } from "./machines-hook.ts";
import type { Inputs } from "./new-machines.ts";
import { timeoutSeconds } from "./readiness.ts";

/**
 * Returns two hooks that wait for the workers. `after` runs after the update of a MachineDeployment or TenantCluster,
 * whose step already shows the progress. `finish` runs in the last step of `up`. It resumes a wait that has failed or
 * was interrupted, because the object is not updated again then.
 */
export function workerHooks(
  name: string,
  { downstream, kubeconfig, component, wait }: DeletionArgs & MachinePreflightArgs,
): Record<"after" | "finish", pulumi.ResourceHook> {
  const applied = wait && downstream?.delivery === "direct" ? downstream.clusters : [];
  const plans = applied.filter(({ isByTenant, isParked }) => !isByTenant && !isParked);
  const [warn, progress, stack] = [hookLog("warn"), statusLog(component), pulumi.getStack()];
  const waitIn = async (cluster: string, deployment?: string): Promise<void> =>
    explained(
      "cannot finish the rollout",
      waitForWorkers(LiveCluster.at(await whenKnown(kubeconfig)).kubectl, cluster, timeoutSeconds, deployment),
    );

  const after = resourceHook(`${name}-await-workers`, async ({ newInputs }) => {
    const { kind, metadata }: Inputs = newInputs ?? {};
    const plan = plans.find((each) => each.name === metadata?.namespace);
    if (plan && kind === "MachineDeployment") await waitIn(plan.name, metadata?.name);
    if (plan && kind === "TenantCluster") await waitIn(plan.name);
  });
  const finish = resourceHook(`${name}-finish-workers`, async () => {
    const waits = plans.map(async ({ name: cluster, drains }) => {
      const access = await whenKnown(kubeconfig);
      const work = waitIn(cluster);
      const report = (): Promise<void> => reportMachines(access, cluster, work, progress, undefined, warn, drains);
      await Promise.all([work, aboutStack({ name: `${stack}/${cluster}`, hasArguments: false }, report)]);
    });
    await Promise.all(waits);
  });
  return { after, finish };
}
