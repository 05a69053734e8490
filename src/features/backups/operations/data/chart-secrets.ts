/**
 * The Secrets of the Helm release that uses a volume or a database. A chart generates a password only if it does not find its Secret, and
 * the data can depend on that password. Helm adopts a Secret that has the marks of its release, and then
 * writes the keys that follow from the values again.
 * Source: github.com/helm/helm, v3.18.6: pkg/action/validate.go.
 */
import { isDeepStrictEqual } from "node:util";
import { valueAt } from "../../../../config/schema-tree.ts";
import { annotated, restoredAnnotation } from "../../../../model/annotated.ts";
import type { KubernetesObject } from "../../../../model/facts.ts";
import { type Kubectl, listObjects, readObject } from "../../../../operations/clients/kubectl.ts";
import type { PodObject } from "../../../../operations/clients/objects.ts";
import { createMissing, placeOf } from "../../../../operations/clients/write-objects.ts";
import {
  canUninstall,
  type HelmRelease,
  isInstalled,
  markOutdated,
  releaseNameOf,
  releaseOf,
  releasesIn,
  suspend,
} from "./flux.ts";
import { manifestOf } from "./folders.ts";

/** Relates a Secret to its item while the chart is not installed yet. */
const volumeAnnotation = "orrery/secret-of";

/** Returns the names of the releases that have created a PVC or its Secrets. A StatefulSet only passes its labels on. */
export function releasesOf(claim: KubernetesObject, others: readonly KubernetesObject[] = []): string[] {
  const own = releaseOf(claim) ?? claim.metadata.labels?.["app.kubernetes.io/instance"];
  return [...new Set([own, ...others.map(releaseOf)].flatMap((name) => name ?? []))];
}

/** Returns the Secrets to save with a PVC or a database. */
export async function chartSecretsOf(claim: KubernetesObject, kubectl: Kubectl): Promise<KubernetesObject[]> {
  const { name, namespace = "" } = claim.metadata;
  const ofHelm = (types: string): Promise<KubernetesObject[]> =>
    listObjects(kubectl, types, "--namespace", namespace, "--selector", "app.kubernetes.io/managed-by=Helm");
  const secrets = (await ofHelm("secrets")).filter(({ type }) => type !== "kubernetes.io/service-account-token");
  if (secrets.length === 0) return [];
  const users = (await ofHelm("deployments,statefulsets,daemonsets")).filter((workload) => {
    const pod = valueAt(workload, ["spec", "template", "spec"]) as PodObject["spec"] | undefined;
    return pod?.volumes?.some(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName === name);
  });
  const releases = releasesOf(claim, users);
  return secrets
    .filter(
      (each) => releases.includes(releaseOf(each) ?? "") || each.metadata.annotations?.[volumeAnnotation] === name,
    )
    .map((each) => annotated(manifestOf(each), { [volumeAnnotation]: name }));
}

/** Returns the Secrets of charts among the saved objects of a folder. */
export function chartSecretsIn(objects: readonly KubernetesObject[], folder: string): KubernetesObject[] {
  return objects
    .filter((each) => each.kind === "Secret" && releaseOf(each) !== undefined)
    .map((each) => annotated(each, { [restoredAnnotation]: folder }));
}

/** Keeps Flux from deleting a held database with its chart, and brings back the Secrets of that chart. */
export async function prepareChartOf(
  database: KubernetesObject,
  secrets: readonly KubernetesObject[],
  kubectl: Kubectl,
): Promise<void> {
  const releases = await releasesIn(database.metadata.namespace ?? "", kubectl, releasesOf(database));
  for (const release of releases.filter(canUninstall)) await suspend(release, kubectl);
  await returnSecrets(secrets, kubectl, releases);
}

/**
 * Creates the Secrets that are missing.
 * @param releases of Flux. If one has never been installed, a failed attempt has generated its Secrets, so they are replaced
 */
export async function returnSecrets(
  secrets: readonly KubernetesObject[],
  kubectl: Kubectl,
  releases: readonly HelmRelease[] = [],
): Promise<void> {
  for (const secret of secrets) {
    const release = releases.find((each) => releaseNameOf(each) === releaseOf(secret) && !isInstalled(each));
    const live = release && (await readObject<KubernetesObject>(kubectl, ...placeOf(secret)));
    if (release && live && releaseOf(live) === releaseOf(secret) && !isDeepStrictEqual(live.data, secret.data)) {
      await markOutdated(release, kubectl);
      // It can be immutable.
      await kubectl("delete", ...placeOf(secret), "--ignore-not-found");
    }
    await createMissing(kubectl, secret);
  }
}
