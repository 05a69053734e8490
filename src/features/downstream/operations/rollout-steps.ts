/** The rollout of control planes around a step of Pulumi. Each function takes the management cluster's kubeconfig. */

import type { KubeconfigText } from "../../../model/kubeconfig.ts";
import { messageOf } from "../../../model/message.ts";
import { observe } from "../../../model/observation.ts";
import { allowed, unknown, type Verdict } from "../../../model/verdict.ts";
import { LiveCluster } from "../../../operations/clients/live-cluster.ts";
import { throwIfStopped } from "../../../util/run-tool.ts";
import { pause } from "../../../util/wait.ts";
import type { Wait } from "./control-plane-waits.ts";
import { release } from "./control-planes.ts";
import type { LossSettings } from "./machine-loss.ts";
import { managementView } from "./management-view.ts";
import { type PreflightRequest, runPreflight } from "./preflight.ts";

/** Time for Pulumi and Crossplane to apply a specification. */
const applySeconds = 900;

/** Ends the pause as soon as the provider has the specification of the machines. @throws Error after a timeout */
export async function handOver(kubeconfig: KubeconfigText, cluster: string, replicas: number): Promise<void> {
  const { kubectl } = LiveCluster.at(kubeconfig);
  // The engine also takes real time in the lab.
  for (const end = Date.now() + applySeconds * 1000; Date.now() < end; await pause(2)) {
    throwIfStopped();
    const isReleased = await observe(() => release(kubectl, cluster, replicas));
    if (isReleased.isKnown && isReleased.value) return;
  }
  throw new Error(`the TalosControlPlane of the cluster ${cluster} does not have its new spec yet; run \`up\` again`);
}

/**
 * Runs {@link runPreflight} before waiting control planes are replaced. An unfinished replacement is always allowed to
 * continue, because it may be the reason why the cluster is unreachable.
 */
export async function runPreflightForWait(
  kubeconfig: KubeconfigText,
  wait: Wait,
  settings: LossSettings & Pick<PreflightRequest, "overrideBudgets" | "proxmox" | "templateHosts" | "log">,
): Promise<Verdict> {
  if (wait.isUnfinished) return allowed;
  const step = { awaited: [], isRequested: false, updatesWorkers: false, isEarly: false };
  const preflight = { ...settings, ...step, cluster: wait.cluster, deletions: [wait] };
  const { kubectl } = LiveCluster.at(kubeconfig);
  return runPreflight(managementView(kubectl), preflight).catch((error: unknown) => unknown(messageOf(error)));
}
