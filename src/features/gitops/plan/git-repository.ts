import type { AddonPlan, KubernetesObject } from "../../../addons/addon.ts";
import { type DeliveredAddon, deliveredBy, hasChart } from "../../../addons/delivery/delivered.ts";
import { manifestText } from "../../../addons/delivery/manifests.ts";
import { annotated } from "../../../model/annotated.ts";
import type { ClusterFacts } from "../../../model/facts.ts";
import { waitsForUp } from "../../downstream/operations/control-planes.ts";
import type { Downstream } from "../../downstream/plan/downstream.ts";
import { fluxClusterObjects, fluxReaderFiles } from "../../downstream/plan/flux-files.ts";
import { clusterObjects, type DownstreamPlan, sharedObjects } from "../../downstream/resources/cluster-plan.ts";
import { controlPlaneOf } from "../../downstream/resources/misnamed-control-planes.ts";
import { argoApplication, argoObjects, inWave } from "../delivery/argocd.ts";
import { fluxNamespace, fluxNamespaceName, fluxObjects, fluxRelease } from "../delivery/flux.ts";
import { downstreamEngine, type RepositoryFolders, repositoryFolders } from "../delivery/repository-folders.ts";
import { sveltosAddons, sveltosProfiles } from "../delivery/sveltos.ts";

export interface RepositoryPart {
  /** Folders that only contain rendered files. */
  folders: string[];
  /** Folder for charts, whose files are not plain manifests. */
  charts: string;
  /** Text of the files by path in the repository; all of them are in one of the folders. */
  files: Record<string, string>;
}

/** First line of all rendered files. Files with another first line are never changed. */
export const firstLine = "# Made by `npm run fleet -- render`: change the stack file instead.\n";

/**
 * Renders a cluster's add-ons that Argo CD, Flux or Sveltos delivers. The files do not contain secrets: Pulumi manages
 * the Secrets of add-ons.
 */
export function repositoryPart(
  facts: ClusterFacts,
  addons: readonly AddonPlan[],
  downstream?: Downstream,
  provided: readonly string[] = [],
): RepositoryPart {
  const cluster = facts.name;
  const folders = repositoryFolders(cluster, addons);
  const charts = downstream?.files ?? {};
  const chartsFolder = `clusters/${cluster}/downstream`;
  const profiles = [...sveltosProfiles(sveltosAddons(addons), facts)];
  const isByFlux = downstreamEngine([...provided, ...addons.flatMap(({ provides }) => provides)]) === "flux";
  // Flux must still read the folder when the last cluster is deleted, or returns to Pulumi.
  const isManagement = downstream !== undefined || addons.some(({ name }) => name === "cluster-api-operator");
  const placeholder = lastObject(
    `${folders.downstream}/_folder.yaml`,
    cluster,
    fluxNamespaceName,
    "rendered-downstream",
  );
  const objects: [string, readonly KubernetesObject[]][] = [
    ...deliveredBy("argocd", addons).map((addon): [string, KubernetesObject[]] => [
      `${folders.argocd}/${addon.name}.yaml`,
      [...(hasChart(addon) ? [argoApplication(addon)] : []), ...argoObjects(addon)],
    ]),
    ...deliveredBy("flux", addons).flatMap((addon) => fluxFiles(addon, folders)),
    ...downstreamFiles(folders.downstream, downstream, isByFlux),
    ...(isByFlux && isManagement ? [...fluxReaderFiles(folders, downstream), placeholder] : []),
    ...(isProvided("git:argocd", addons) ? [lastObject(`${folders.argocd}/cluster.yaml`, cluster, "argocd")] : []),
    // Without its folder, Flux would keep reporting that Git contains the last add-on, and `up` could not move it.
    ...(isProvided("delivery:flux", addons) || provided.includes("delivery:flux")
      ? [lastObject(`${folders.flux}/cluster.yaml`, cluster, fluxNamespaceName)]
      : []),
    ...profiles.map(([name, content]): [string, KubernetesObject[]] => [`${folders.sveltos}/${name}.yaml`, content]),
  ];
  return {
    folders: [...Object.values(folders), chartsFolder],
    charts: chartsFolder,
    files: Object.fromEntries(
      [...objects.map(([path, content]): [string, string] => [path, manifestText(content)]), ...Object.entries(charts)]
        .sort(([a], [b]) => (a < b ? -1 : 1))
        .map(([path, text]) => [path, firstLine + text]),
    ),
  };
}

function isProvided(capability: string, addons: readonly AddonPlan[]): boolean {
  return addons.some(({ provides }) => provides.includes(capability));
}

/**
 * Returns an object that keeps a folder from becoming empty: engines treat an empty folder as an error, and would not
 * delete the last object from the cluster.
 */
function lastObject(
  path: string,
  cluster: string,
  namespace: string,
  name = "rendered-cluster",
): [string, KubernetesObject[]] {
  const metadata = { name, namespace };
  return [path, [{ apiVersion: "v1", kind: "ConfigMap", metadata, data: { cluster } }]];
}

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

/**
 * Returns the files for Flux: all charts in one folder, which Flux applies as a whole, and the objects of each add-on
 * in a separate folder.
 */
function fluxFiles(
  addon: DeliveredAddon,
  { flux, fluxObjects: objectsFolder }: RepositoryFolders,
): [string, KubernetesObject[]][] {
  const namespace = fluxNamespace(addon);
  const own = `${objectsFolder}/${addon.name}`;
  const folders = [
    { which: "before", path: `${own}-before`, objects: addon.objectsBefore } as const,
    { which: "objects", path: own, objects: addon.objects } as const,
  ].filter(({ objects }) => objects.length > 0);
  const release = [
    ...(namespace ? [namespace] : []),
    ...(hasChart(addon) ? fluxRelease(addon) : []),
    ...folders.map(({ which, path }) => fluxObjects(addon, path, which)),
  ];
  return [
    [`${flux}/${addon.name}.yaml`, release],
    ...folders.map(({ path, objects }): [string, KubernetesObject[]] => [`${path}/objects.yaml`, objects]),
  ];
}
