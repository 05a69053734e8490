/**
 * Adds the faults that only Talos knows, such as failing NTP or DNS, to the root causes in a cluster's health report.
 */
import { observe } from "../../../model/observation.ts";
import type { RunningCluster } from "../../clients/cluster-description.ts";
import { LiveCluster } from "../../clients/live-cluster.ts";
import { diagnoseNodes, diagnoseUplink, isFault } from "../node-causes.ts";
import { stateOf } from "./causes.ts";
import { foreignText } from "./foreign-text.ts";
import type { Cause, PlatformHealth } from "./types.ts";

const answerSeconds = 30;

/**
 * Diagnoses a few nodes that are not ready, and checks DNS and NTP on one ready node. Another step of `status` reports
 * nodes that do not answer.
 * @param unread receives a warning if DNS and NTP cannot be checked
 */
export async function readTalosCauses(
  cluster: RunningCluster,
  isReady: (node: string) => boolean,
  unread?: (warning: string) => void,
): Promise<Cause[]> {
  const unready = cluster.nodes.filter(({ name }) => !isReady(name));
  const ready = cluster.nodes.findLast(({ name }) => isReady(name));
  const found = await observe(async () => {
    const { talosctl } = await new LiveCluster(cluster, { seconds: answerSeconds }).connect();
    return Promise.all([diagnoseNodes(unready, talosctl), ready ? diagnoseUplink(ready, talosctl, unread) : []]);
  });
  // A failure here means that talosctl cannot run at all. Report nothing, because the etcd check already reports that.
  if (!found.isKnown) return [];
  return found.value
    .flat()
    .filter(({ kind }) => kind !== "silent")
    .map((cause) => ({
      object: `Node ${cause.node}`,
      reason: foreignText().line([cause.problem, cause.error].filter(Boolean).join(": ")),
      next: cause.hint,
      state: isFault(cause) ? "failed" : "pending",
      addons: [],
    }));
}

/**
 * Adds the causes from Talos at the start. For their nodes, drops the vaguer causes: `NodeStatusUnknown` from
 * Kubernetes, and failed `talosctl` requests.
 */
export function withTalosCauses(platform: PlatformHealth, ofTalos: readonly Cause[]): PlatformHealth {
  const isUnreachable = ({ state, reason }: Cause): boolean => state === "unknown" && reason.includes("talosctl ");
  const rest = platform.causes.flatMap((cause): Cause[] => {
    if (!cause.reason.startsWith("NodeStatusUnknown") && !isUnreachable(cause)) return [cause];
    const nodes = [cause.object, ...(cause.others ?? [])];
    const [object, ...others] = nodes.filter(
      (node) => !ofTalos.some((each) => each.object === node || each.others?.includes(node)),
    );
    return object ? [{ ...cause, object, others }] : [];
  });
  const causes = [...ofTalos, ...rest];
  return { ...platform, causes, state: stateOf(causes) };
}
