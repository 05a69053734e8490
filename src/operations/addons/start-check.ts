/** Waits for software that an operator starts after the chart is ready. */

import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { tryUntil } from "../../util/wait.ts";
import { type Kubectl, withKubectl } from "../clients/kubectl.ts";

export interface StartCheck {
  /** `name`, `awaited` and `harm` are parts of messages, such as `Ceph`, `the OSDs of Ceph` and `accepts no writes`. */
  name: string;
  awaited: string;
  harm: string;
  timeoutSeconds: number;
  /** Returns why it does not work yet; empty if it does. */
  reasons: (kubectl: Kubectl, namespace: string) => Promise<string[]>;
}

/** @throws Error with the reason after the timeout */
export async function waitForStart(start: StartCheck, namespace: string, kubeconfig: KubeconfigText): Promise<void> {
  const { name, timeoutSeconds, reasons } = start;
  await withKubectl(kubeconfig, `${name} has not started after ${timeoutSeconds} seconds`, async (kubectl) => {
    const [reason] = await tryUntil(() => reasons(kubectl, namespace), timeoutSeconds);
    if (reason) throw new Error(reason);
  });
}
