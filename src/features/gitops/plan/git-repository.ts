import type { AddonPlan, KubernetesObject } from "../../../addons/addon.ts";
import type { ClusterFacts } from "../../../model/facts.ts";
import type { ClusterPlan } from "../../../program/plan/plan.ts";
import { argoApplication, argoObjects } from "../delivery/argocd.ts";
import { type DeliveredAddon, deliveredBy, hasChart } from "../delivery/delivered.ts";
import { fluxNamespace, fluxNamespaceName, fluxObjects, fluxRelease } from "../delivery/flux.ts";
import { manifestText } from "../delivery/manifests.ts";
import { type RepositoryFolders, repositoryFolders } from "../delivery/repository-folders.ts";
import { sveltosAddons, sveltosProfiles } from "../delivery/sveltos.ts";
import { furtherFiles } from "./further-files.ts";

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
 * @param plan from which other features add their files
 */
export function repositoryPart(
  facts: ClusterFacts,
  addons: readonly AddonPlan[],
  plan: Partial<ClusterPlan> = {},
  provided: readonly string[] = [],
): RepositoryPart {
  const cluster = facts.name;
  const folders = repositoryFolders(cluster, addons);
  const charts = furtherFiles().flatMap((each) => Object.entries(each.gitCharts?.(plan) ?? {}));
  const chartsFolder = `clusters/${cluster}/downstream`;
  const profiles = [...sveltosProfiles(sveltosAddons(addons), facts)];
  const objects: [string, readonly KubernetesObject[]][] = [
    ...deliveredBy("argocd", addons).map((addon): [string, KubernetesObject[]] => [
      `${folders.argocd}/${addon.name}.yaml`,
      [...(hasChart(addon) ? [argoApplication(addon)] : []), ...argoObjects(addon)],
    ]),
    ...deliveredBy("flux", addons).flatMap((addon) => fluxFiles(addon, folders)),
    ...furtherFiles().flatMap((each) => each.gitManifests?.(plan, { cluster, folders, addons, provided }) ?? []),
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
      [...objects.map(([path, content]): [string, string] => [path, manifestText(content)]), ...charts]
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
export function lastObject(
  path: string,
  cluster: string,
  namespace: string,
  name = "rendered-cluster",
): [string, KubernetesObject[]] {
  const metadata = { name, namespace };
  return [path, [{ apiVersion: "v1", kind: "ConfigMap", metadata, data: { cluster } }]];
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
