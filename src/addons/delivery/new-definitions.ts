/**
 * Allows a custom resource to use a field that the same run adds to its CRD. In a preview, Pulumi's Kubernetes provider
 * would validate the object against the old CRD in a server-side dry run. It skips that dry run for an object with an
 * unknown value, so such an object gets an annotation whose value is unknown.
 * Source: github.com/pulumi/pulumi-kubernetes, v4.32.0: provider/pkg/provider/provider.go (`Create`, `Update`).
 */
import * as pulumi from "@pulumi/pulumi";
import { valueAt } from "../../config/schema-tree.ts";
import { annotated } from "../../model/annotated.ts";
import { groupOf } from "../../model/facts.ts";
import { isBuiltIn, isDefinition } from "../../operations/charts/manifest.ts";
import type { AddonPlan, KubernetesObject, Values } from "../addon.ts";
import { archivePath } from "../charts/archive.ts";
import { entryOf } from "../versions/upgrade-rules.ts";
import { objectResourceName } from "./object-names.ts";
import { chartVersionIn } from "./release-inputs.ts";
import { hasSameValues } from "./stored-inputs.ts";

interface DeployedAddons {
  cluster: string;
  addons: readonly AddonPlan[];
  /** Inputs of the deployed resources, by name. */
  stored: ReadonlyMap<string, Values>;
}

/** Returns the inputs of an add-on's object. Only in a preview can they differ from the object. */
export function inputsOfObject(object: KubernetesObject, addon: AddonPlan, platform: DeployedAddons): KubernetesObject {
  if (!pulumi.runtime.isDryRun() || !awaitsDefinition(object, addon, platform)) return object;
  return annotated(object, { "orrery/validated-after-crd-update": pulumi.runtime.unknownValue });
}

/** Returns whether the run changes an object, and may update the object's CRD first. */
export function awaitsDefinition(object: KubernetesObject, addon: AddonPlan, platform: DeployedAddons): boolean {
  const { cluster, addons, stored } = platform;
  const storedOf = (owner: AddonPlan, each: KubernetesObject): Values | undefined =>
    stored.get(objectResourceName(cluster, owner, each));
  if (isBuiltIn(object) || hasSameContent(storedOf(addon, object), object)) return false;
  const group = groupOf(object.apiVersion);
  // Visits the add-on and all that it waits for: the loop also reaches the entries that it adds to the set.
  const earlier = new Set([addon]);
  for (const each of earlier) {
    const isRedefined = [...each.objectsBefore, ...each.objects].some((other) => {
      const before = isDefinition(other) && valueAt(other.spec, ["group"]) === group && storedOf(each, other);
      return before && !hasSameContent(before, other);
    });
    if (isRedefined || (canDefine(each, group) && hasNewChart(each, platform))) return true;
    for (const other of addons) if (each.after.includes(other.name)) earlier.add(other);
  }
  return false;
}

/** Compares two objects without their metadata, to which the provider adds its own fields. */
function hasSameContent(before: Values | undefined, object: KubernetesObject): boolean {
  return hasSameValues({ ...before, metadata: null }, { ...object, metadata: null });
}

/** Returns whether an add-on may install CRDs of an API group. One that does not list its CRDs may install any. */
function canDefine({ name }: AddonPlan, group: string): boolean {
  const definitions = entryOf(name)?.definitions;
  return !definitions || Object.keys(definitions).map(groupOf).includes(group);
}

function hasNewChart({ name, chart }: AddonPlan, { cluster, stored }: DeployedAddons): boolean {
  if (!chart) return false;
  const release = stored.get(`${cluster}-${name}`);
  if (release) return release.chart !== archivePath(chart);
  return ["application", "helmrelease", "ocirepository", "clusterprofile"].some((kind) => {
    const version = chartVersionIn(stored.get(`${cluster}-${name}-${kind}`) ?? {});
    return version !== undefined && version.replace(/^v/, "") !== chart.version.replace(/^v/, "");
  });
}
