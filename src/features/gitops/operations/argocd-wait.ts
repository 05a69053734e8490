import type { KubeconfigText } from "../../../model/kubeconfig.ts";
import { explained } from "../../../model/message.ts";
import { engineTypes } from "../../../operations/clients/custom-objects.ts";
import { readObject } from "../../../operations/clients/kubectl.ts";
import { LiveCluster } from "../../../operations/clients/live-cluster.ts";
import { tryUntil } from "../../../util/wait.ts";
import { unmetBy } from "./argocd-status.ts";
import type { ObjectPlace } from "./engines.ts";

/** Waits until Argo CD has deployed the current chart and values. @throws Error with Argo CD's message after the timeout */
export async function waitForApplication(
  { name, namespace }: ObjectPlace,
  kubeconfig: KubeconfigText,
  timeoutSeconds: number,
): Promise<void> {
  const place = [engineTypes.argocd, name, "--namespace", namespace];
  const { kubectl } = LiveCluster.at(kubeconfig);
  const poll = async () => unmetBy((await readObject(kubectl, ...place)) ?? {});
  const [reason] = await explained(`Application ${name}`, tryUntil(poll, timeoutSeconds));
  if (reason) throw new Error(`Application ${name}: not deployed after ${timeoutSeconds} seconds: ${reason}`);
}
