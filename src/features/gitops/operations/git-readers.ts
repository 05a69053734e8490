/** Reads the objects through which Argo CD and Flux follow a Git repository. */
import type { KubernetesObject } from "../../../model/facts.ts";
import type { KubeconfigText } from "../../../model/kubeconfig.ts";
import { explained } from "../../../model/message.ts";
import { engineTypes } from "../../../operations/clients/custom-objects.ts";
import { listType } from "../../../operations/clients/kubectl.ts";
import { LiveCluster } from "../../../operations/clients/live-cluster.ts";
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
  const { kubectl } = LiveCluster.at(kubeconfig);
  const readers: GitReader[] = [];
  for (const engine of engines) {
    const found = listType<KubernetesObject>(kubectl, types[engine]).then((objects) => readersIn(engine, objects));
    readers.push(...(await explained("cannot read which objects Git contains", found)));
  }
  return readers;
}

/** Returns the live objects of some types, to compare them with those in Git. @param purpose begins an error message */
export async function liveObjects(
  kubeconfig: KubeconfigText,
  purpose: string,
  types: Iterable<string>,
): Promise<KubernetesObject[]> {
  const { kubectl } = LiveCluster.at(kubeconfig);
  const found: KubernetesObject[] = [];
  for (const type of types) found.push(...(await explained(purpose, listType<KubernetesObject>(kubectl, type))));
  return found;
}
