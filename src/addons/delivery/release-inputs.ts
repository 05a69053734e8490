import { valueAt } from "../../config/schema-tree.ts";
import type { KubernetesObject } from "../addon.ts";
import { deliveries, type ReleaseInputs } from "./delivery.ts";

/**
 * Returns the instruction to pause Argo CD, Flux or Sveltos, which would otherwise revert a manual change to an add-on;
 * empty if none is needed.
 */
export function pauseStep(inputs: unknown): string {
  const object = inputs as Partial<KubernetesObject>;
  const delivery = deliveries().find(({ chartKind }) => chartKind === object.kind);
  return delivery?.pauseStep?.(object) ?? "";
}

/** Returns the name and the chart values of an add-on from the inputs of the resource that installs it. */
export function releaseIn(inputs: unknown): ReleaseInputs {
  if (!("metadata" in (inputs as object))) return { ...(inputs as ReleaseInputs), delivery: "direct" };
  const object = inputs as KubernetesObject;
  for (const delivery of deliveries()) {
    const release = delivery.releaseIn?.(object);
    if (release) return release;
  }
  return { name: object.metadata.name };
}

const versionPaths = new Map<string, PropertyKey[]>([
  ["Application", ["source", "targetRevision"]],
  ["ApplicationSet", ["template", "spec", "source", "targetRevision"]],
  ["ClusterProfile", ["helmCharts", 0, "chartVersion"]],
  ["HelmRelease", ["chart", "spec", "version"]],
  ["OCIRepository", ["ref", "tag"]],
]);

/** Returns the chart version in an object of Argo CD, Flux or Sveltos, or in the outputs of a Helm release. */
export function chartVersionIn({ kind, spec, version }: Partial<KubernetesObject>): string | undefined {
  const path = versionPaths.get(kind ?? "");
  const found = kind === undefined ? version : path && valueAt(spec, path);
  // The revision of an Application can also be a branch, so only a version number is returned.
  return typeof found === "string" && /^v?\d+\.\d+\.\d/.test(found) ? found : undefined;
}
