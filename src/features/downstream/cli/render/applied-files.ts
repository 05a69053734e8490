/** Asks the management cluster which files of downstream clusters it has applied. */
import type { StackRun } from "../../../../cli/run/stack-run.ts";
import type { Deployed } from "../../../../model/facts.ts";
import { observe } from "../../../../model/observation.ts";
import { LiveCluster } from "../../../../operations/clients/live-cluster.ts";
import { stateOf } from "../../../../operations/managed/machine-states.ts";
import type { ClusterPlan } from "../../../../program/plan/plan.ts";
import { waitFor } from "../../../gitops/cli/git-waits.ts";
import type { Rerendering } from "../../../gitops/cli/render/render-steps.ts";
import { type Pool, readProgress } from "../../operations/git-progress.ts";
import { pauseOf, readClusters } from "../../operations/pause.ts";
import { controlPlaneOf } from "../../resources/misnamed-control-planes.ts";

/** Returns the previously rendered files of downstream clusters that were never created. */
export async function unappliedClusters({ earlier, downstream }: Rerendering, deployed: Deployed): Promise<string[]> {
  const { clusters: recorded = [] } = (deployed.outputs?.().downstream ?? {}) as { clusters?: string[] };
  const nameOf = (path: string): string => /\/downstream\/([^/]+)\.yaml$/.exec(path)?.[1] ?? "";
  const unrecorded = Object.keys(earlier).filter((path) =>
    downstream?.clusters.some(({ name }) => name === nameOf(path) && !recorded.includes(name)),
  );
  const kubeconfig = deployed.kubeconfig?.();
  if (unrecorded.length === 0 || kubeconfig === undefined) return [];
  const running = await observe(() => readClusters(LiveCluster.at(kubeconfig).kubectl));
  return unrecorded.filter((path) => running.isKnown && !running.value.has(nameOf(path)));
}

/** Waits until each downstream cluster from Git has its machines, or needs `up` to continue. */
export async function waitForMachines(run: StackRun, { downstream }: ClusterPlan): Promise<void> {
  const clusters = downstream?.delivery === "git" ? downstream.clusters.filter(({ isByTenant }) => !isByTenant) : [];
  if (clusters.length === 0) return;
  const names = clusters.map(({ name }) => name);
  await waitFor(run, "the downstream clusters", async (rollout) => {
    const { waits, objects, owners, pools, machines } = await rollout.read((kubectl) => readProgress(kubectl, names));
    return clusters.flatMap((plan) => {
      const { name } = plan;
      if (waits.some(({ cluster }) => cluster === name) || pauseOf(objects.get(name))) return [];
      const owner = owners.find(({ metadata }) => metadata.namespace === name);
      // Crossplane needs a moment to pass a change on.
      if (!owner || owner.spec.version !== controlPlaneOf(plan).spec?.version)
        return `${name}: Cluster API does not have the change yet`;
      const own = machines.filter(({ cluster }) => cluster === name);
      const ownPools = pools.filter(({ metadata }) => metadata.namespace === name);
      const wanted = [owner, ...ownPools].reduce((sum, { spec }) => sum + (spec.replicas ?? 0), 0);
      const isDone = own.length === wanted && own.every(({ ready }) => ready) && !ownPools.some(isRollingOut);
      return isDone ? [] : `${name} needs ${wanted} up-to-date machines: ${stateOf(own)}`;
    });
  });
}

function isRollingOut({ metadata, spec, status }: Pool): boolean {
  return (
    Number(status?.observedGeneration) < Number(metadata.generation) ||
    Number(status?.upToDateReplicas) < Number(spec.replicas)
  );
}
