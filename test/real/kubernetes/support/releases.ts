/** Reads Helm releases with `helm` and `kubectl`, without the code under test. */
import assert from "node:assert/strict";
import { isDeepStrictEqual } from "node:util";
import type { Drift } from "../../../../src/cli/drift/find-drift.ts";
import type { ApiObject } from "./api.ts";
import type { RealApiSite } from "./real-api-site.ts";

/** Objects by `<kind>/<namespace>/<name>`. */
export type Objects = Map<string, ApiObject>;

export function keyOf({ kind, namespace, name }: { kind: string; namespace?: string; name: string }): string {
  return `${kind}/${namespace ?? ""}/${name}`;
}

/** Returns the revision of each deployed release. */
export async function revisions(site: RealApiSite): Promise<Record<string, number>> {
  const records = await site.api.list("/api/v1/secrets?labelSelector=owner=helm,status=deployed");
  return Object.fromEntries(records.map(({ metadata: { labels } }) => [labels?.name, Number(labels?.version)]));
}

/** Runs `drift`, and asserts its exit code. */
export async function driftOf(site: RealApiSite, code: number): Promise<string[]> {
  const found: Drift = JSON.parse((await site.orrery("drift luna --json", code)).stdout);
  assert.deepEqual(found.failures, []);
  return found.drift;
}

/** Returns the live objects of a release, without the fields that Kubernetes changes by itself. */
export async function liveObjects(site: RealApiSite, release: string, namespace: string): Promise<Objects> {
  const manifest = await site.tool(`helm get manifest ${release} --namespace ${namespace}`);
  const kinds = new Set(manifest.match(/(?<=^kind: )\w+/gm));
  const { items } = JSON.parse(await site.tool(`kubectl get ${[...kinds].join(",")} --all-namespaces --output json`));
  const objects: Objects = new Map();
  for (const object of items) {
    const { kind, metadata } = object;
    if (metadata.annotations?.["meta.helm.sh/release-name"] !== release) continue;
    delete object.status;
    delete metadata.resourceVersion;
    delete metadata.generation;
    delete metadata.annotations["deployment.kubernetes.io/revision"];
    objects.set(keyOf({ kind, ...metadata }), object);
  }
  return objects;
}

/** Returns lines such as `update Deployment/shop/web` and `restart Deployment/shop/web`, sorted. */
export function changesBetween(before: Objects, after: Objects): string[] {
  return [...new Set([...before.keys(), ...after.keys()])]
    .flatMap((key) => {
      const [old, now] = [before.get(key), after.get(key)];
      if (!old || !now) return [`${old ? "delete" : "create"} ${key}`];
      if (isDeepStrictEqual(old, now)) return [];
      const restarts = isDeepStrictEqual(old.spec?.template, now.spec?.template) ? [] : [`restart ${key}`];
      return [`${old.metadata.uid === now.metadata.uid ? "update" : "replace"} ${key}`, ...restarts];
    })
    .sort();
}

export function imagesOf(objects: Objects): string[] {
  const pods = [...objects.values()].flatMap(({ spec }) => spec?.template?.spec ?? []);
  const containers = pods.flatMap(({ initContainers = [], containers }) => [...initContainers, ...containers]);
  return [...new Set(containers.map(({ image }) => image))].sort();
}
