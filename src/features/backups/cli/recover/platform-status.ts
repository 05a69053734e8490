import { plainDisplay } from "../../../../cli/progress/display.ts";
import { runRequest } from "../../../../cli/run/run.ts";
import { healthOf } from "../../../../cli/summary/health.ts";
import { causesOf } from "../../../../cli/summary/platform-text.ts";
import type { ClusterSummary } from "../../../../cli/summary/stack-summary.ts";
import { orrery } from "../../../../config/command-name.ts";
import { messageOf } from "../../../../model/message.ts";
import { stateOf } from "../../../../operations/observed/platform/causes.ts";
import { unknownPlatform } from "../../../../operations/observed/platform/read.ts";
import type { Cause, PlatformHealth } from "../../../../operations/observed/platform/types.ts";
import type { Session } from "./session.ts";

/** Reads what runs in a cluster at the end of its recovery. */
export async function seenPlatform({ request, terminal }: Session, cluster: string): Promise<PlatformHealth> {
  try {
    const outcome = await runRequest(
      { ...request, verb: "status", stacks: [cluster], only: true, json: false, parallel: 1 },
      { ...terminal.options, display: () => plainDisplay(() => {}) },
    );
    const { summary, failure } = outcome?.stacks.find(({ stack }) => stack === cluster) ?? {};
    if (summary?.kind !== "cluster" || !summary.platform) throw new Error(failure?.causes[0]?.message ?? "no status");
    return wholeHealth(cluster, summary, summary.platform);
  } catch (error) {
    return unknownPlatform({ addons: [] }, messageOf(error));
  }
}

/**
 * Adds the causes of downstream clusters. If there are no causes at all, reports problems of etcd and machines instead.
 */
export function wholeHealth(cluster: string, summary: ClusterSummary, platform: PlatformHealth): PlatformHealth {
  const found = causesOf(summary);
  const next = `for details, run ${orrery(`status ${cluster}`)}`;
  const asCause = (reason: string): Cause => ({
    object: `cluster ${cluster}`,
    reason,
    next,
    state: "failed",
    addons: [],
  });
  const causes = found.length > 0 ? found : healthOf(summary, []).problems.map(asCause);
  return { ...platform, causes, state: stateOf(causes) };
}
