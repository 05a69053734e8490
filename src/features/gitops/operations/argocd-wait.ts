import type { KubeconfigText } from "../../../model/kubeconfig.ts";
import { engineTypes } from "../../../operations/clients/custom-objects.ts";
import { readObject, withKubectl } from "../../../operations/clients/kubectl.ts";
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
  await withKubectl(kubeconfig, `Application ${name}`, async (kubectl) => {
    const [reason] = await tryUntil(async () => unmetBy((await readObject(kubectl, ...place)) ?? {}), timeoutSeconds);
    if (reason) throw new Error(`not deployed after ${timeoutSeconds} seconds: ${reason}`);
  });
}
