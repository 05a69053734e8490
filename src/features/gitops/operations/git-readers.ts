/** Reads the objects through which Argo CD and Flux follow a Git repository. */
import type { KubernetesObject } from "../../../model/facts.ts";
import type { KubeconfigText } from "../../../model/kubeconfig.ts";
import { engineTypes } from "../../../operations/clients/custom-objects.ts";
import { listType, withKubectl } from "../../../operations/clients/kubectl.ts";
import { type GitReader, readersIn } from "../../../operations/observed/gitops-objects.ts";

/** Resource types that report what an engine applies from Git. */
const types = { argocd: engineTypes.argocd, flux: "kustomizations.kustomize.toolkit.fluxcd.io" } as const;

export const engineNames = { argocd: "Argo CD", flux: "Flux" } as const;

export function enginesWithGit(addons: readonly { provides: readonly string[] }[]): GitReader["engine"][] {
  return (["argocd", "flux"] as const).filter((engine) =>
    addons.some(({ provides }) => provides.includes(`delivery:${engine}`)),
  );
}

export async function gitReaders(
  kubeconfig: KubeconfigText,
  engines: readonly GitReader["engine"][],
): Promise<GitReader[]> {
  if (engines.length === 0) return [];
  return withKubectl(kubeconfig, "cannot read which objects Git contains", async (kubectl) => {
    const readers: GitReader[] = [];
    for (const engine of engines) {
      readers.push(...readersIn(engine, await listType(kubectl, types[engine])));
    }
    return readers;
  });
}

/** Returns the live objects of some types, to compare them with those in Git. @param purpose begins an error message */
export function liveObjects(
  kubeconfig: KubeconfigText,
  purpose: string,
  types: Iterable<string>,
): Promise<KubernetesObject[]> {
  return withKubectl(kubeconfig, purpose, async (kubectl) => {
    const found: KubernetesObject[] = [];
    for (const type of types) found.push(...(await listType<KubernetesObject>(kubectl, type)));
    return found;
  });
}
