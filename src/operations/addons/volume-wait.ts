import { LastingError, pollClock, requireWithin, type Unmet } from "../../util/wait.ts";
import { nodeOf, type RunningCluster } from "../clients/cluster-description.ts";
import { LiveCluster } from "../clients/live-cluster.ts";
import { describeVolumeCause, volumeCausesOf } from "../observed/platform/volume-causes.ts";

/** Time for which a volume must keep failing to end the wait. Talos retries every 30 s, and a disk can appear late. */
const lastingSeconds = 60;

/** Waits for user volumes of Talos. @param needs their names, by node. @throws Error unless all of them become ready */
export async function waitForVolumes(
  cluster: RunningCluster,
  needs: ReadonlyMap<string, readonly string[]>,
  timeoutSeconds: number,
): Promise<void> {
  const open = new Map(needs);
  let failedFor: (() => number) | undefined;
  const { talosctl } = await new LiveCluster(cluster).connect();
  await requireWithin(timeoutSeconds, async (): Promise<Unmet[]> => {
    const asked = [...open].map(async ([node, volumes]) => {
      const found = await volumeCausesOf(nodeOf(cluster, node), talosctl, volumes);
      if (found.length === 0) open.delete(node);
      return found;
    });
    const causes = (await Promise.all(asked)).flat();
    const failed = causes.filter(({ state }) => state === "failed");
    failedFor = failed.length > 0 ? (failedFor ?? pollClock()) : undefined;
    if ((failedFor?.() ?? 0) >= lastingSeconds) throw new LastingError(failed.map(describeVolumeCause).join("\n"));
    return causes.map(describeVolumeCause);
  });
}
