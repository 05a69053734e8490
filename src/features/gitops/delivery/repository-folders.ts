import type { AddonPlan, DeliveryName } from "../../../addons/addon.ts";

/** Folders in a Git repository with the rendered objects of a cluster, by delivery. */
export type RepositoryFolders = Record<Exclude<DeliveryName, "direct">, string> & {
  /** Additional objects of add-ons that Flux delivers. */
  fluxObjects: string;
  downstream: string;
};

export function repositoryFolders(cluster: string, addons: readonly AddonPlan[]): RepositoryFolders {
  const apps = appsFolder(cluster, addons);
  return {
    argocd: `${apps}/platform`,
    flux: `clusters/${cluster}/flux/platform`,
    sveltos: `clusters/${cluster}/sveltos`,
    fluxObjects: `clusters/${cluster}/flux/objects`,
    downstream: `${apps}/downstream`,
  };
}

/** Returns the engine that applies the folder `downstream`; undefined if the cluster has none. */
export function downstreamEngine(capabilities: readonly string[]): "argocd" | "flux" | undefined {
  return (["argocd", "flux"] as const).find((engine) => capabilities.includes(`delivery:${engine}`));
}

/** Returns the folder that Argo CD's application of applications reads, or its default. */
function appsFolder(cluster: string, addons: readonly AddonPlan[]): string {
  for (const { kind, spec } of addons.find(({ name }) => name === "argocd")?.objects ?? []) {
    if (kind === "Application") return (spec as { source: { path: string } }).source.path;
    if (kind !== "ApplicationSet") continue;
    const { generators } = spec as { generators: [{ git: { directories: [{ path: string }] } }] };
    // `clusters/sol/apps/*`
    return generators[0].git.directories[0].path.replace(/\/\*$/, "");
  }
  return `clusters/${cluster}/apps`;
}
