/** Runs the checks for settings that are not in effect in the downstream clusters of a cluster. */

import { aboutStack } from "../../../config/hint-context.ts";
import { messageOf } from "../../../model/message.ts";
import type { RunningCluster } from "../../../operations/clients/cluster-description.ts";
import { failedWith } from "../../../operations/clients/errors.ts";
import { LiveCluster } from "../../../operations/clients/live-cluster.ts";
import { readDownstreamCluster } from "../../../operations/managed/downstream-cluster.ts";
import { machinesOf } from "../../../operations/managed/machines.ts";
import { foreignText } from "../../../operations/observed/platform/foreign-text.ts";
import type { RemainingOptions } from "../../../operations/pending-settings/checks.ts";
import { toolFor } from "../../../operations/pending-settings/cluster-view.ts";
import { findRemaining, isSilent } from "../../../operations/pending-settings/find-pending.ts";
import type { Remaining } from "../../../operations/pending-settings/finding.ts";
import { addonsToCheck } from "../../../program/read/pending-settings.ts";
import type { RemainingRequest } from "../../../program/read/reading.ts";
import { whileAnswering } from "../../../util/idle-timeout.ts";

/** Checks the clusters of the last `up`. */
export function readDownstreamRemaining({ stack, cluster, plan, deployed }: RemainingRequest): Promise<Remaining[]> {
  const stored = (deployed?.outputs?.().downstream as { clusters?: string[] } | undefined)?.clusters;
  const names = deployed ? stored : plan?.downstream?.clusters.map(({ name }) => name);
  const clusters = (names ?? []).map((name) => [name, addonsToCheck(plan?.downstream?.addons[name], deployed)]);
  return findDownstreamRemaining(stack, cluster, Object.fromEntries(clusters));
}

/**
 * Finds the settings of downstream clusters that are not in effect.
 * Skips clusters without a ready machine. Users can lack a route to the downstream network, so a cluster that does not
 * answer is only listed if one of its add-ons has a check. Never throws.
 * @param clusters the add-ons by the name of their cluster
 */
async function findDownstreamRemaining(
  stack: string,
  own: RunningCluster,
  clusters: Readonly<Record<string, NonNullable<RemainingOptions["addons"]>>>,
): Promise<Remaining[]> {
  const management = new LiveCluster(own);
  const found = Object.entries(clusters).map(async ([name, addons]): Promise<Remaining[]> => {
    const full = `${stack}/${name}`;
    const unread = (error: unknown): Remaining[] => {
      const next = `check the access with \`${toolFor("kubectl", full)} get nodes\``;
      const subjects = addons.flatMap(({ name, checks }) => (checks.length > 0 ? `the add-on ${name}` : []));
      const reason = foreignText().line(messageOf(error));
      return subjects.length > 0 ? [{ nodes: [], subjects, kind: "unknown", reason, next }] : [];
    };
    const read = async (): Promise<Remaining[]> => {
      const cluster = await whileAnswering(async () => {
        const isRunning = (await machinesOf(management.kubectl, name)).some(({ ready }) => ready);
        return isRunning && readDownstreamCluster(management, name);
      });
      if (!cluster) return cluster === false ? [] : unread("the management cluster does not answer");
      const remaining = await findRemaining({ stack: full, cluster, addons });
      return isSilent(remaining, cluster.nodes.length) ? unread(remaining[0]?.reason) : remaining;
    };
    const remaining = await aboutStack({ name: full, hasArguments: false }, read).catch((error: unknown) =>
      // Git can still have to install Cluster API.
      failedWith(error, "missing-type") ? [] : unread(error),
    );
    return remaining.map((each) => ({ ...each, cluster: name }));
  });
  return (await Promise.all(found)).flat();
}
