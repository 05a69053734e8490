/**
 * Composite resources: creates what the pipeline of a composition returns, and deletes what it no longer returns.
 * Source: github.com/crossplane/crossplane, v2.3.4: internal/controller/apiextensions/composite
 * (composition_functions.go: creation, deletion, owner references; reconciler.go: conditions).
 */
import { isDeepStrictEqual } from "node:util";
import type { KubernetesObject, Yaml } from "../../talos/interface.ts";
import type { ClusterApi } from "../api.ts";
import { condition, conditionsOf } from "../fields.ts";
import { controlled, controllerOf, takeControl } from "../owners.ts";
import { type Result, resourceName, runPipeline } from "./pipeline.ts";

const compositeLabel = "crossplane.io/composite";

export function compose(api: ClusterApi, composite: KubernetesObject, functions: ReadonlySet<string>): void {
  if (composite.metadata.deletionTimestamp !== undefined) {
    // The composite exists until all composed resources are deleted.
    const composed = composedOf(api, composite);
    for (const object of composed) if (object.metadata.deletionTimestamp === undefined) api.deleteObject(object);
    if (!composed.some((object) => api.live(object))) api.release(composite);
    return;
  }
  try {
    const observed = new Map(
      composedOf(api, composite).flatMap((object) => {
        const name = object.metadata.annotations?.[resourceName];
        return name === undefined ? [] : [[name, object] as const];
      }),
    );
    const result = runPipeline(api, composite, observed, functions);
    for (const [name, object] of observed) if (!result.resources.has(name)) api.deleteObject(object);
    const unready = apply(api, composite, result);
    show(api, composite, result.status, unready);
  } catch (error) {
    const synced = condition("Synced", false, { reason: "ReconcileError", message: (error as Error).message });
    const others = conditionsOf(composite).filter(({ type }) => type !== "Synced");
    api.setStatus(composite, { ...composite.status, conditions: [synced, ...others] });
  }
}

function composedOf(api: ClusterApi, composite: KubernetesObject): KubernetesObject[] {
  const references: Yaml[] = composite.spec.crossplane?.resourceRefs ?? [];
  return references
    .flatMap(({ apiVersion, kind, name }) => api.get(apiVersion, kind, name, composite.metadata.namespace) ?? [])
    .filter((object) => controlled(object, composite));
}

/** Creates the desired resources. Returns the names of those that are not ready. */
function apply(api: ClusterApi, composite: KubernetesObject, { resources }: Result): string[] {
  const references = [...resources.values()].map(({ object }) => {
    const { apiVersion, kind, metadata } = object;
    return { apiVersion, kind, name: metadata.name };
  });
  const spec = { ...composite.spec, crossplane: { resourceRefs: references } };
  if (!isDeepStrictEqual(composite.spec, spec)) Object.assign(composite, api.apply({ ...composite, spec }));
  for (const { object } of resources.values()) {
    const { metadata, ...rest } = object;
    const { namespace } = composite.metadata;
    const live = api.get(object.apiVersion, object.kind, metadata.name, namespace);
    const desired: KubernetesObject = {
      ...rest,
      ...(live?.status === undefined ? {} : { status: live.status }),
      metadata: {
        ...live?.metadata,
        ...metadata,
        ...(namespace === undefined ? {} : { namespace }),
        labels: { ...metadata.labels, [compositeLabel]: composite.metadata.name },
      },
    } as KubernetesObject;
    if (!takeControl(desired, composite)) {
      const { kind, name } = controllerOf(desired) as Yaml;
      throw new Error(
        `cannot apply composed resource: metadata.ownerReferences: Only one reference can have Controller set to true. Found "true" in references for ${kind}/${name} and ${composite.kind}/${composite.metadata.name}`,
      );
    }
    if (!isDeepStrictEqual(live, desired)) api.apply(desired);
  }
  return [...resources].filter(([, { ready }]) => ready !== true).map(([name]) => name);
}

function show(api: ClusterApi, composite: KubernetesObject, status: Record<string, unknown>, unready: string[]): void {
  const observedGeneration = composite.metadata.generation;
  const isReady = unready.length === 0;
  const why = isReady
    ? { reason: "Available" }
    : { reason: "Creating", message: `Unready resources: ${unready.sort().join(", ")}` };
  const synced = condition("Synced", true, { reason: "ReconcileSuccess", observedGeneration });
  api.setStatus(composite, {
    ...status,
    conditions: [synced, condition("Ready", isReady, { ...why, observedGeneration })],
  });
}
