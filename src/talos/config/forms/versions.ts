/**
 * The two forms of a machine configuration. Up to Talos 1.13, the main document has nearly all settings. Talos 1.14
 * generates a document for each component instead, and still reads the older keys. A cluster keeps its first form.
 */

import { minorNumber, minorOf, supportedTalos } from "../../../config/compatibility.ts";
import { talosHas } from "../../../config/talos-versions.ts";

/** Last version with the older keys. The library of the Talos provider has this version. */
export const olderForm = "v1.13";

/** Newest form that Orrery can write. Later versions of `talosctl` also generate it. */
export const documentForm = "v1.14";

/** Returns whether a Talos version, or the form of that version, has the documents of Talos 1.14. */
export function hasDocuments(version: string): boolean {
  return talosHas(version, "componentDocuments");
}

/** Returns the Talos version to store with a new cluster's secrets. {@link formOf} later derives the form from it. */
export function formOfNew(talos: string): string {
  return hasDocuments(talos) ? documentForm : talos;
}

/**
 * Returns the version whose form the configurations of a cluster have.
 * @param stored version in the cluster's Talos secrets. A full version such as `v1.14.1` means that Pulumi's Talos
 * provider has generated the configurations, which then have the older form
 */
export function formOf(talos: string, stored = formOfNew(talos)): string {
  // An unsupported version, as in secrets that were imported with Pulumi, is replaced with the current one.
  const isKnown = supportedTalos.includes(minorOf(stored)) && minorNumber(stored) <= minorNumber(talos);
  const first = isKnown ? stored : talos;
  return hasDocuments(first) && first !== documentForm ? olderForm : first;
}
