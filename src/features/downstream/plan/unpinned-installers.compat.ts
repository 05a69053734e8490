/**
 * Keeps the installers that earlier releases gave to downstream machines without a digest. Adding one replaces all
 * machines. The stack `shared` records this too, but not after its state was lost.
 */
import { withoutDigest } from "../../../../components/talos-image/image-names.ts";
import { installerVersion } from "../../../model/downstream-talos.ts";
import type { Delivered } from "../../../program/read/delivered.ts";
import { requestsIn } from "./talos-form.compat.ts";

export function unpinnedInstallers(objects: ReturnType<Delivered>): string[] {
  return requestsIn(objects)
    .flatMap(({ installer }) => installerIn(installer) ?? [])
    .filter((reference) => reference === withoutDigest(reference));
}

/** Returns the published installers that the objects do not use without a digest. */
export function pinnableInstallers(published: readonly string[], objects: ReturnType<Delivered>): string[] {
  const unpinned = unpinnedInstallers(objects);
  return published.filter((reference) => !unpinned.includes(withoutDigest(reference)));
}

/** Returns the reference of the installer in a patch. */
export function installerIn(patch = ""): string | undefined {
  return patch.split(/[\s"']+/).find((word) => installerVersion(word));
}
