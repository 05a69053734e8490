/**
 * Chooses the class of a PVC that a restore creates. The class cannot change later, so a chart or a manifest with another
 * one could not adopt the PVC. It reads neither Flux's `valuesFrom` nor Argo CD Applications, so their users create the PVC first.
 */
import { valueAt } from "../../../../../config/schema-tree.ts";
import type { KubernetesObject } from "../../../../../model/facts.ts";
import { listObjects } from "../../../../../operations/clients/kubectl.ts";
import { waitUntil } from "../../../../../util/wait.ts";
import { releasesOf } from "../chart-secrets.ts";
import { releaseOf, releasesIn } from "../flux.ts";
import type { DataContext } from "../types.ts";
import { type ClaimManifest, readClaim } from "./claims.ts";

/** Time for Git to create a class that is missing, or the PVC itself, in seconds. */
const gitSeconds = 120;

/** Keys of chart values that do not tell which volume they configure. */
const generalKey = /^(global|main|primary|master|server|pvc|claim|spec|(persisten|storage|volume|defaultStorage).*)$/i;

/** Returns a saved PVC with the class that it needs today. @throws Error if the cluster has none for it */
export async function withCurrentClass<Claim extends ClaimManifest>(
  claim: Claim,
  context: DataContext,
): Promise<Claim> {
  const { name, namespace } = claim.metadata;
  const { storageClassName: saved, volumeName } = claim.spec;
  if (volumeName !== undefined || !saved) return claim;
  let chosen: string | undefined;
  await waitUntil(async () => {
    const { wanted, fallback } = await classesFor(claim, saved, context);
    const live = wanted ? undefined : await readClaim(claim.metadata, context.kubectl);
    chosen = wanted ?? live?.spec.storageClassName ?? fallback;
    return wanted || live || (fallback && !isFromGit(claim)) ? [] : [saved];
  }, gitSeconds);
  if (chosen === undefined) {
    throw new Error(
      `the cluster has neither the storage class ${saved} nor a default one; ` +
        `add one of them, or create the PVC ${namespace}/${name} with another class`,
    );
  }
  if (chosen !== saved)
    context.progress(`PVC ${namespace}/${name} gets the storage class ${chosen} instead of ${saved}`);
  return { ...claim, spec: { ...claim.spec, storageClassName: chosen } };
}

async function classesFor(
  claim: ClaimManifest,
  saved: string,
  { kubectl, addons = [] }: DataContext,
): Promise<{ wanted?: string; fallback?: string }> {
  const { name, namespace = "" } = claim.metadata;
  const classes = await listObjects<KubernetesObject>(kubectl, "storageclasses");
  const existing = classes.find(({ metadata }) => metadata.name === saved)?.metadata.name;
  const fallback = classes.find(isDefault)?.metadata.name;
  const planned = addons
    .flatMap(({ objects }) => objects)
    .find(({ kind, metadata }) => kind === claim.kind && metadata.name === name && metadata.namespace === namespace);
  if (planned) return { wanted: (planned as ClaimManifest).spec.storageClassName ?? fallback ?? existing };
  const releases = releasesOf(claim);
  const values = [
    ...addons.filter((addon) => addon.namespace.name === namespace && releases.includes(addon.name)),
    ...(await releasesIn(namespace, kubectl, releases)).map(({ spec }) => spec),
  ].flatMap(({ values }) => classValues(values));
  // A StatefulSet accepts any class, and the values can be meant for another one.
  const isSettled = values.some((each) => each.name === saved) || (saved === fallback && !releaseOf(claim));
  const [closest] = values
    .filter(({ keys }) => keys.every((key) => name.includes(key.toLowerCase())))
    .sort((a, b) => b.keys.length - a.keys.length);
  return { wanted: (isSettled && !closest?.keys.length ? existing : undefined) ?? closest?.name ?? existing, fallback };
}

/** Returns the classes in chart values, each with the keys above it that can be part of a PVC's name. */
function classValues(values: unknown, keys: string[] = []): { name: string; keys: string[] }[] {
  if (typeof values !== "object" || values === null) return [];
  return Object.keys(values).flatMap((key) => {
    const value = valueAt(values, [key]);
    if (typeof value !== "string") return classValues(value, generalKey.test(key) ? keys : [...keys, key]);
    return /storageClass(Name)?$/i.test(key) && /^\w/.test(value) ? [{ name: value, keys }] : [];
  });
}

function isDefault({ metadata }: KubernetesObject): boolean {
  return metadata.annotations?.["storageclass.kubernetes.io/is-default-class"] === "true";
}

function isFromGit({ metadata: { labels, annotations } }: ClaimManifest): boolean {
  return Object.keys({ ...labels, ...annotations }).some((key) => /(toolkit\.fluxcd|argocd\.argoproj)\.io\//.test(key));
}
