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

/** Returns the version that the secrets of a new cluster store, and from which {@link formOf} reads its form. */
export function formOfNew(talos: string): string {
  return hasDocuments(talos) ? documentForm : talos;
}

/**
 * Returns the version whose form the configurations of a cluster have.
 * @param stored in its secrets. A patch number marks a cluster whose configurations the provider has generated
 */
export function formOf(talos: string, stored = formOfNew(talos)): string {
  // Secrets that were imported with Pulumi name an unsupported version.
  const isKnown = supportedTalos.includes(minorOf(stored)) && minorNumber(stored) <= minorNumber(talos);
  const first = isKnown ? stored : talos;
  return hasDocuments(first) && first !== documentForm ? olderForm : first;
}
