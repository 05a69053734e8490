import { featureParts } from "../../features.ts";
import type { ClusterFacts, ExpectedSecret, KubernetesObject, Values } from "../addon.ts";

/** What a feature adds to every add-on, also to its template. Both members get the settings of all add-ons. */
export interface AddonAdditions {
  /** Returns the objects of an add-on, changed or with further ones. */
  objects(objects: KubernetesObject[], facts: ClusterFacts, settings: Readonly<Values>): KubernetesObject[];
  /** Returns the Secrets that the changed objects need. */
  secrets(objects: KubernetesObject[], settings: Readonly<Values>): ExpectedSecret[];
}

export function addonAdditions(): readonly AddonAdditions[] {
  return featureParts("addonAdditions");
}
