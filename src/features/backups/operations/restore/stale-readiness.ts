/**
 * A snapshot has the readiness of its time, so a lost node is Ready again until its new kubelet reports, or until the node
 * controller's grace period of 50 seconds ends. A later wait for ready nodes would pass at once.
 */

import { observe } from "../../../../model/observation.ts";
import type { Tools } from "../../../../operations/clients/live-cluster.ts";
import { unmetBy } from "../../../../operations/clients/progress.ts";
import { isReady } from "../../../../operations/observed/storage/volume-types.ts";
import { waitUntil } from "../../../../util/wait.ts";

/** Includes the start of the controller manager. */
const reportSeconds = 180;

/**
 * Waits until each node has reported since its boot, or is no longer Ready. It compares boot IDs, because a node's clock can
 * be wrong at its boot. A timeout only causes a warning, because etcd is already restored.
 * Source: github.com/siderolabs/talos, v1.14.1: cmd/talosctl/pkg/talos/action/tracker.go (`getBootID`).
 */
export async function waitForCurrentReadiness(tools: Tools, log: (message: string) => void): Promise<void> {
  const stale = async (): Promise<string[]> => {
    const objects = await tools.kubernetes.objects();
    const reasons = tools.cluster.nodes.map(async (node) => {
      const status = objects.find(({ metadata }) => metadata.name === node.name)?.status;
      if (!isReady(status)) return [];
      const bootId = await observe(() => tools.talosctl.bootId(node));
      if (!bootId.isKnown) return [`cannot read the boot ID of ${node.name}: ${bootId.reason}`];
      return bootId.value === status?.nodeInfo?.bootID ? [] : [`${node.name} has not reported since its boot`];
    });
    return (await Promise.all(reasons)).flat();
  };
  const unmet = await waitUntil(() => stale().catch((error: unknown) => [unmetBy(error)]), reportSeconds);
  if (unmet.length > 0) log(`warning: nodes may only be Ready in the restored snapshot: ${unmet.join("; ")}`);
}
