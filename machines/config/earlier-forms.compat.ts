import type { PatchForm } from "./types.ts";

/** The patches of Orrery 1.4. They only differ for nodes with `maxSizeGiB`. */
export const fixedVolumesForm: PatchForm = { hasFixedVolumes: true };

/** The patches of the versions before it, the newest first. Installed nodes keep them until they change. */
export const earlierForms: readonly PatchForm[] = [
  { ...fixedVolumesForm, waitsForTime: true },
  { ...fixedVolumesForm, waitsForTime: true, acceptsAdvertisements: true },
  { ...fixedVolumesForm, waitsForTime: true, acceptsAdvertisements: true, isFirstForm: true },
];
