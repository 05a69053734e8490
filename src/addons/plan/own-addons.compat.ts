/** Catalogue entries that were added later, so older stack files can install the same software as a custom add-on. */
import type { Addon } from "../addon.ts";
import type { OwnConfig } from "./own-network.ts";

const addedLater: readonly string[] = ["cloudnative-pg-barman"];

/** Returns the catalogue in which such an entry only defines its kinds if the stack file has it. */
export function withoutLaterKinds({ addons }: OwnConfig, catalogue: readonly Addon[]): Addon[] {
  return catalogue.map((addon) =>
    addedLater.includes(addon.name) && !addons[addon.name] ? { ...addon, definitions: undefined } : addon,
  );
}
