/**
 * The files with which Flux applies downstream clusters, if the management cluster has no Argo CD.
 * Source: github.com/fluxcd/kustomize-controller, v1.8.3: internal/controller/kustomization_controller.go (`apply`,
 * `prune`, `finalizerShouldDeleteResources`).
 */
import type { KubernetesObject } from "../../../addons/addon.ts";
import { annotated } from "../../../model/annotated.ts";
import { unpruned } from "../../../operations/observed/gitops-objects.ts";
import { fluxKustomization } from "../../gitops/delivery/flux.ts";
import type { RepositoryFolders } from "../../gitops/delivery/repository-folders.ts";
import { clusterObjects, type DownstreamObjects, type DownstreamPlan } from "../resources/cluster-plan.ts";
import { downstreamKustomization } from "./object-names.ts";

/**
 * Returns the objects of a cluster. Flux prunes all objects at once, even those with an owner, but machines can only be
 * deleted while their credentials and their infrastructure exist. So Cluster API deletes the parts of a cluster, and Flux
 * only deletes its pools. The namespace is always included, because a missing one would block all other clusters.
 */
export function fluxClusterObjects(plan: DownstreamPlan): KubernetesObject[] {
  const parts = plan.steps.flat().filter(({ kind }) => kind !== "MachineDeployment");
  const namespace = plan.fromGit ? [] : [{ apiVersion: "v1", kind: "Namespace", metadata: { name: plan.name } }];
  return [...namespace, ...clusterObjects(plan)].map((object) =>
    object.kind === "Namespace" || parts.includes(object)
      ? annotated(object, Object.fromEntries([unpruned.flux]))
      : object,
  );
}

/**
 * Returns the files of the Kustomizations. If a Kustomization is deleted, for example because the repository is removed
 * from Flux, the clusters remain.
 */
export function fluxReaderFiles(
  folders: RepositoryFolders,
  downstream: DownstreamObjects | undefined,
): [string, KubernetesObject[]][] {
  const file = `${folders.flux}/${downstreamKustomization}.yaml`;
  const reader = fluxKustomization(downstreamKustomization, folders.downstream, {
    prune: true,
    deletionPolicy: "Orphan",
  });
  if (downstream?.delivery !== "git" || !downstream.clusters.some(({ tenant }) => tenant)) return [[file, [reader]]];
  // Flux cannot apply a folder that contains both a TenantCluster and the definition of that kind until the kind
  // exists. So a second Kustomization creates the definition first.
  const definitions = downstream.interfaces
    .filter(({ kind }) => kind === "CompositeResourceDefinition")
    .map((object) => annotated(object, { "kustomize.toolkit.fluxcd.io/ssa": "IfNotPresent" }));
  const name = `${downstreamKustomization}-definitions`;
  const folder = `${folders.fluxObjects}/${name}`;
  return [
    [file, [reader, fluxKustomization(name, folder, { prune: false })]],
    [`${folder}/objects.yaml`, definitions],
  ];
}
