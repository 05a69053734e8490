/**
 * Catalogue add-ons that were added in a later version of Orrery. Older stack files may install the same software as a
 * custom add-on.
 */
import type { Addon } from "../addon.ts";
import type { OwnConfig } from "./own-network.ts";

const addedLater: readonly string[] = ["cloudnative-pg-barman"];

/**
 * Returns the catalogue without the CRDs of these later add-ons, unless the stack file enables them. Manifests of those
 * kinds then do not depend on the catalogue's add-on.
 */
export function withoutLaterKinds({ addons }: OwnConfig, catalogue: readonly Addon[]): Addon[] {
  return catalogue.map((addon) =>
    addedLater.includes(addon.name) && !addons[addon.name] ? { ...addon, definitions: undefined } : addon,
  );
}
