import { deliveredAddons, type Objects, objectsOfAddon } from "../../charts/delivered-addons.ts";
import { objectsInTemplates } from "../../charts/template-objects.ts";
import type { DownstreamPlace } from "./warnings.ts";

/** Returns the objects of a cluster, including those in the add-on's template for Sveltos or Argo CD. */
export function deployedObjects(
  all: Objects,
  addon: string,
  cluster: string,
  downstream: Pick<DownstreamPlace, "name"> | undefined,
): Objects {
  // A template can be shared between downstream clusters, so ignore it if it doesn't select this cluster yet.
  const showsClusters = all.some(({ kind }) => kind === "Cluster" || kind === "TenantCluster");
  if (downstream && showsClusters && !deliveredAddons(cluster, all).includes(addon)) return [];
  const templates = objectsOfAddon(all, { addon, cluster: downstream?.name }, "-objects");
  const inTemplates = objectsInTemplates(templates, cluster);
  return downstream ? inTemplates : [...all, ...inTemplates];
}
