import { patchForms } from "./patches/patch-forms.ts";
import type { PatchForm } from "./types.ts";

/** The patches of Orrery 1.4. They only differ for nodes with `maxSizeGiB`. */
export const fixedVolumesForm: PatchForm = { ...patchForms["v1.5"], hasFixedVolumes: true };

/** The patches of the versions before it, the newest first. Later ones are in `patch-forms.ts`. */
export const earlierForms: readonly PatchForm[] = [
  { ...fixedVolumesForm, waitsForTime: true },
  { ...fixedVolumesForm, waitsForTime: true, acceptsAdvertisements: true },
  { ...fixedVolumesForm, waitsForTime: true, acceptsAdvertisements: true, isFirstForm: true },
];
