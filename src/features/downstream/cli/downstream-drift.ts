/** Finds lost machines of downstream clusters. No state lists them, so a refresh does not. */
import { orrery } from "../../../config/command-name.ts";
import type { DownstreamConfig } from "../../../config/index.ts";
import type { KubeconfigPath } from "../../../model/kubeconfig.ts";
import { observe } from "../../../model/observation.ts";
import { LiveCluster, quick } from "../../../operations/clients/live-cluster.ts";
import { readDownstreamMachines } from "../../../operations/managed/machine-states.ts";
import { describeMachines } from "../../../operations/managed/machines.ts";
import { describeWait, readWaits } from "../operations/control-plane-waits.ts";
import { describePause, pauseOf, readClusters } from "../operations/pause.ts";

const wayOut = "see docs/downstream-clusters.md#a-control-plane-node-is-lost";

/** Describes the clusters that are paused or wait for `up`. {@link downstreamDrift} reports a management cluster that does not answer. */
export async function downstreamPauses(
  kubeconfig: KubeconfigPath,
  stack: string,
  listed: readonly string[] = [],
): Promise<{ drift: string[]; failures: string[] }> {
  const { kubectl } = LiveCluster.atFile(kubeconfig, quick);
  const [clusters, waits] = await Promise.all([
    observe(() => readClusters(kubectl)),
    observe(() => readWaits(kubectl, listed)),
  ]);
  if (!clusters.isKnown && !waits.isKnown) return { drift: [], failures: [] };
  const paused = [...(clusters.isKnown ? clusters.value : [])].flatMap(([name, object]) => {
    const cause = pauseOf(object);
    return cause ? describePause(stack, name, cause) : [];
  });
  return {
    drift: [...paused, ...(waits.isKnown ? waits.value : []).map((wait) => describeWait(stack, wait))],
    failures: [
      ...(clusters.isKnown ? [] : [`cannot check whether a downstream cluster is paused: ${clusters.reason}`]),
      ...(waits.isKnown ? [] : [`cannot check whether a downstream cluster waits for \`up\`: ${waits.reason}`]),
    ],
  };
}

/** @param kubeconfig path of the management cluster's file */
export async function downstreamDrift(
  kubeconfig: KubeconfigPath,
  stack: string,
  clusters: DownstreamConfig["clusters"],
): Promise<{ drift: string[]; failures: string[] }> {
  const names = Object.keys(clusters);
  const found = names.length > 0 ? await readDownstreamMachines(kubeconfig, names) : [];
  if (!found) return { drift: [], failures: [`cannot read the machines of ${names.join(", ")} from Cluster API`] };
  const status = `for the cause, run \`${orrery(`status ${stack}`)}\``;
  const drift = [...found].flatMap(([name, machines]) => {
    const subject = `the downstream cluster ${name}`;
    if (machines.length === 0)
      return clusters[name]?.createdBy === "tenant" ? [] : `${subject} has no machines; ${status}`;
    const planes = machines.filter(({ controlPlane }) => controlPlane);
    if (!planes.some(({ ready }) => ready)) {
      return `${subject} has no ready control plane: ${describeMachines(planes) || "none exists"}; ${wayOut}`;
    }
    // The autoscaler adds and deletes machines at any time.
    const lost = machines.filter(({ ready, phase }) => !ready && ["Running", "Failed"].includes(phase));
    if (lost.length === 0) return [];
    const hint = lost.some(({ controlPlane }) => controlPlane) ? wayOut : status;
    return `${subject} has machines that are not ready: ${describeMachines(lost)}; ${hint}`;
  });
  return { drift, failures: [] };
}
