/** Types of the add-ons in the arguments of `Cluster`. */
import type { z } from "zod";
import type { noSettings } from "../addons/addon.ts";
import type { AddonOptions, CatalogueSettings } from "./settings.generated.ts";

/**
 * Your own add-ons by name. Declare them here, so that the compiler accepts them in the arguments of `Cluster`.
 * @example
 * ```ts
 * import type { InlineAddon } from "orrery";
 * import type podinfo from "./addons/podinfo.ts";
 *
 * declare module "orrery" {
 *   interface CustomAddons {
 *     podinfo: typeof podinfo;
 *     shop: InlineAddon;
 *   }
 * }
 * ```
 */
// biome-ignore lint/suspicious/noEmptyInterface: sites add the members
export interface CustomAddons {}

/** In `CustomAddons`, an add-on without a file, which the cluster defines with `chart` or `manifests`. */
export interface InlineAddon {
  settings: typeof noSettings;
}

/** An add-on file replaces the entry of the catalogue that has its name. */
type AddonSettings = Omit<CatalogueSettings, keyof CustomAddons> & {
  [Name in keyof CustomAddons]: CustomAddons[Name] extends { settings: infer Schema } ? z.input<Schema> : never;
};

/** The add-ons of a cluster by name: those of the catalogue, and those in `CustomAddons`. */
export type Addons = {
  [Name in keyof AddonSettings]?: boolean | AddonOptions<AddonSettings[Name]> | undefined;
};

/** The add-ons of downstream clusters. No setting is required, because a cluster's are merged into the common ones. */
export type DownstreamAddons = {
  [Name in keyof AddonSettings]?: boolean | AddonOptions<DeepPartial<AddonSettings[Name]>> | undefined;
};

/** Lists stay complete, because they replace each other. */
type DeepPartial<T> = T extends readonly unknown[]
  ? T
  : T extends object
    ? { [Key in keyof T]?: DeepPartial<T[Key]> | undefined }
    : T;
