/** Shows what Cluster API and Talos report about machines. Pulumi's provider waits for them without giving a reason. */

import { setTimeout } from "node:timers/promises";
import type { KubeconfigText } from "../../../model/kubeconfig.ts";
import { observe } from "../../../model/observation.ts";
import { encodeDone } from "../../../model/reports.ts";
import { LiveCluster } from "../../../operations/clients/live-cluster.ts";
import { summarize } from "../../../operations/clients/progress.ts";
import { withCauses } from "../../../operations/health/wait-causes.ts";
import { describeMachines, machinesOf } from "../../../operations/managed/machines.ts";
import { describeCause, isFault, type NodeCause } from "../../../operations/observed/node-causes.ts";
import { stoppedBy, stopSignal } from "../../../util/run-tool.ts";
import { diagnoseMachines } from "./machine-causes.ts";
import type { ReplaceRequest } from "./replace-request.ts";
import { advanceDeletions } from "./worker-drains.ts";

/**
 * Reports each change of the machines that are not ready, and releases those that wait for a check of their volumes.
 * It never fails, and sends no request if the work ends early.
 * @param work ends the reports when it succeeds or fails
 * @param warn receives each fault once, because the provider's timeout does not name it
 * @param drains budgets to override meanwhile
 */
export async function reportMachines(
  kubeconfig: KubeconfigText,
  cluster: string,
  work: Promise<unknown>,
  report: (text: string) => void,
  intervalMs = 5000,
  warn: (text: string) => void = () => {},
  drains?: ReplaceRequest["drains"],
): Promise<void> {
  const { kubectl } = LiveCluster.at(kubeconfig);
  const done = new AbortController();
  const end = (): void => done.abort();
  work.then(end, end);
  const signal = AbortSignal.any([done.signal, stopSignal() ?? done.signal]);
  const sightings = new Map<string, number>();
  const diagnose = async (): Promise<NodeCause[]> => {
    const causes = await diagnoseMachines(kubectl, cluster);
    for (const cause of causes.filter(isFault)) {
      const key = `${cause.node} ${cause.kind}`;
      sightings.set(key, (sightings.get(key) ?? 0) + 1);
      // Warn only when a fault is seen the second time, because a single request can also fail during a normal boot.
      if (sightings.get(key) === 2 && !signal.aborted) warn(`${cause.node}: ${describeCause(cause)}`);
    }
    return causes;
  };
  let isReady = false;
  const poll = withCauses(diagnose, async () => {
    // After a failed request, nothing is reported or released until the next poll.
    const seen = await observe(() => machinesOf(kubectl, cluster));
    const machines = seen.isKnown ? seen.value : [];
    isReady = machines.length > 0 && machines.every(({ ready }) => ready);
    if (machines.some(({ deleting }) => deleting)) {
      const refusals = await observe(() => advanceDeletions(kubectl, machines, drains && { ...drains, log: warn }));
      const texts = refusals.isKnown ? refusals.value : [];
      for (const text of texts.filter((each) => !sightings.has(each) && !signal.aborted)) {
        sightings.set(text, 1);
        warn(text);
      }
    }
    const unready = machines.filter(({ ready }) => !ready);
    return unready.length > 0 ? [describeMachines(unready)] : [];
  });
  let last = "";
  // biome-ignore lint/plugin: the timer isn't a request, and only rejects when the work has ended
  while (await setTimeout(intervalMs, true, { signal, ref: false }).catch(() => false)) {
    const unmet = await stoppedBy(signal, poll);
    const text = unmet
      .filter((each) => typeof each === "string" || each.phase === undefined)
      .map(summarize)
      .join("; ");
    if ((text === "" && !isReady) || text === last || signal.aborted) continue;
    report(text ? `waiting for ${text}` : encodeDone("waiting"));
    last = text;
  }
}
