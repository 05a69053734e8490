/** The files of downstream clusters in the repository of their management cluster. */
import type { KubernetesObject } from "../../../addons/addon.ts";
import { annotated } from "../../../model/annotated.ts";
import { inWave } from "../../gitops/delivery/argocd.ts";
import { fluxNamespaceName } from "../../gitops/delivery/flux.ts";
import { downstreamEngine } from "../../gitops/delivery/repository-folders.ts";
import type { FurtherFiles } from "../../gitops/plan/further-files.ts";
import { lastObject } from "../../gitops/plan/git-repository.ts";
import { waitsForUp } from "../operations/control-planes.ts";
import { clusterObjects, type DownstreamPlan, sharedObjects } from "../resources/cluster-plan.ts";
import { controlPlaneOf } from "../resources/misnamed-control-planes.ts";
import type { Downstream } from "./downstream.ts";
import { fluxClusterObjects, fluxReaderFiles } from "./flux-files.ts";

export const gitFiles: FurtherFiles = {
  gitManifests({ downstream }, { cluster, folders, addons, provided }) {
    const isByFlux = downstreamEngine([...provided, ...addons.flatMap(({ provides }) => provides)]) === "flux";
    // Flux must still read the folder when the last cluster is deleted, or returns to Pulumi.
    const isManagement = downstream !== undefined || addons.some(({ name }) => name === "cluster-api-operator");
    const placeholder = lastObject(
      `${folders.downstream}/_folder.yaml`,
      cluster,
      fluxNamespaceName,
      "rendered-downstream",
    );
    return [
      ...downstreamFiles(folders.downstream, downstream, isByFlux),
      ...(isByFlux && isManagement ? [...fluxReaderFiles(folders, downstream), placeholder] : []),
    ];
  },
  gitCharts: ({ downstream }) => downstream?.files ?? {},
  hasClustersInGit: ({ downstream }) => downstream?.delivery === "git",
};

/**
 * Returns a file for each downstream cluster, and one for shared objects. None contains a secret.
 */
function downstreamFiles(
  folder: string,
  downstream: Downstream | undefined,
  isByFlux: boolean,
): [string, KubernetesObject[]][] {
  if (downstream?.delivery !== "git") return [];
  const hasTenants = downstream.clusters.some(({ tenant }) => tenant);
  // Put clusters that can wait for `up` into the last sync wave. Their workers are unhealthy while they wait, and in an
  // earlier wave that would block the sync, and with it later commits, such as a revert.
  const waveOf = (plan: DownstreamPlan): number =>
    plan.tenant || (hasTenants && waitsForUp(controlPlaneOf(plan).spec)) ? 1001 : 1000;
  const clusters = downstream.clusters.map((plan): [string, KubernetesObject[]] => [
    `${folder}/${plan.name}.yaml`,
    (isByFlux ? fluxClusterObjects : clusterObjects)(plan).map((object) =>
      inOrder(object, waveOf(plan), isByFlux || plan.tenant !== undefined),
    ),
  ]);
  return [...clusters, [`${folder}/platform.yaml`, sharedObjects(downstream).map((object) => inWave(object, 1000))]];
}

/**
 * Clusters come after the platform, and a TenantCluster after its definition. Objects that wait for a cluster must not
 * be in an earlier wave. Argo CD prunes in reverse, so the credentials in a namespace outlive the machines.
 */
function inOrder(object: KubernetesObject, wave: number, keepsNamespace: boolean): KubernetesObject {
  if (object.kind !== "Namespace") return inWave(object, wave);
  if (!keepsNamespace) return inWave(object, 999);
  // A TenantCluster that is pruned in the background does not wait for its machines.
  return annotated(inWave(object, 999, "Prune=false"), { "argocd.argoproj.io/compare-options": "IgnoreExtraneous" });
}
