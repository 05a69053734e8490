/**
 * A snapshot has the readiness of its time, so a lost node is Ready again until its new kubelet reports, or until the node
 * controller's grace period of 50 seconds ends. A later wait for ready nodes would pass at once.
 */
import { waitUntil } from "../../machines/wait.ts";
import type { Tools } from "../clients/cluster-tools.ts";
import { unmetBy } from "../clients/progress.ts";
import { readyCondition } from "../observed/storage/volume-types.ts";

/** Includes the start of the controller manager. A node's clock can have been ahead at its boot, so a timeout is no error. */
const reportSeconds = 180;

/** Waits until each node has reported since its boot, or is no longer Ready. Both times are from the node's own clock. */
export async function waitForCurrentReadiness(tools: Tools): Promise<void> {
  const stale = async (): Promise<string[]> => {
    const objects = await (await tools.kubectl()).objects();
    const names = tools.cluster.nodes.map(async (node) => {
      const ready = readyCondition(objects.find(({ metadata }) => metadata.name === node.name)?.status);
      if (ready?.status !== "True") return [];
      const { bootedAt = "" } = (await tools.talosctl.machineStatus(node).catch(() => undefined)) ?? {};
      return Date.parse(ready.lastHeartbeatTime ?? "") >= Date.parse(bootedAt) ? [] : [node.name];
    });
    return (await Promise.all(names)).flat();
  };
  await waitUntil(() => stale().catch((error: unknown) => [unmetBy(error)]), reportSeconds);
}
