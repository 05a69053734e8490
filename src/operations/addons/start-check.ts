/** Waits for software that an operator starts after the chart is ready. */

import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { explained } from "../../model/message.ts";
import { tryUntil } from "../../util/wait.ts";
import type { Kubectl } from "../clients/kubectl.ts";
import { LiveCluster } from "../clients/live-cluster.ts";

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
  const { kubectl } = LiveCluster.at(kubeconfig);
  const purpose = `${name} has not started after ${timeoutSeconds} seconds`;
  const [reason] = await explained(
    purpose,
    tryUntil(() => reasons(kubectl, namespace), timeoutSeconds),
  );
  if (reason) throw new Error(`${purpose}: ${reason}`);
}
