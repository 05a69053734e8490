/** The rollout of control planes around a step of Pulumi. Each function takes the management cluster's kubeconfig. */

import type { KubeconfigText } from "../../../model/kubeconfig.ts";
import { messageOf } from "../../../model/message.ts";
import { observe } from "../../../model/observation.ts";
import { allowed, unknown, type Verdict } from "../../../model/verdict.ts";
import { type Kubectl, kubectlFor } from "../../../operations/clients/kubectl.ts";
import { withPrivateFolder } from "../../../util/private-folder.ts";
import { throwIfStopped } from "../../../util/run-tool.ts";
import { pause } from "../../../util/wait.ts";
import { type ControlPlaneRequest, rollControlPlanes } from "./control-plane-rollout.ts";
import { readWaits, type Wait } from "./control-plane-waits.ts";
import { release } from "./control-planes.ts";
import type { LossSettings } from "./machine-loss.ts";
import { managementView } from "./management-view.ts";
import { type PreflightRequest, runPreflight } from "./preflight.ts";

/** Time for Pulumi and Crossplane to apply a specification. */
const applySeconds = 900;

/** Calls {@link rollControlPlanes} with the text of a kubeconfig. */
export function rollWith(
  kubeconfig: KubeconfigText,
  talos: string,
  cluster: string,
  request: ControlPlaneRequest,
): Promise<boolean> {
  return use(kubeconfig, (kubectl) => rollControlPlanes({ talos, kubectl }, cluster, request));
}

/** Ends the pause as soon as the provider has the specification of the machines. @throws Error after a timeout */
export function handOver(kubeconfig: KubeconfigText, cluster: string, replicas: number): Promise<void> {
  return use(kubeconfig, async (kubectl) => {
    // The engine also takes real time in the lab.
    for (const end = Date.now() + applySeconds * 1000; Date.now() < end; await pause(2)) {
      throwIfStopped();
      const isReleased = await observe(() => release(kubectl, cluster, replicas));
      if (isReleased.isKnown && isReleased.value) return;
    }
    throw new Error(`the TalosControlPlane of the cluster ${cluster} does not have its new spec yet; run \`up\` again`);
  });
}

/** Calls {@link readWaits} with the text of a kubeconfig. */
export function waitsIn(kubeconfig: KubeconfigText, listed: readonly string[]): Promise<Wait[]> {
  return use(kubeconfig, (kubectl) => readWaits(kubectl, listed));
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
  return use(kubeconfig, (kubectl) => runPreflight(managementView(kubectl), preflight)).catch((error: unknown) =>
    unknown(messageOf(error)),
  );
}

function use<T>(kubeconfig: KubeconfigText, work: (kubectl: Kubectl) => Promise<T>): Promise<T> {
  return withPrivateFolder(async ({ write }) => work(kubectlFor(await write("kubeconfig", kubeconfig))));
}
