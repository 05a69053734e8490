import { patchForms } from "./patches/patch-forms.ts";
import type { PatchForm } from "./types.ts";

/**
 * Flags that reproduce the patches of Orrery 1.4, so that an update of Orrery does not change deployed nodes. The
 * patches only differ from those of 1.5 for nodes with `maxSizeGiB`.
 */
export const fixedVolumesForm: PatchForm = { ...patchForms["v1.5"], hasFixedVolumes: true };

/** Flags that reproduce the patches of versions before 1.4, newest first. Later ones are in `patch-forms.ts`. */
export const earlierForms: readonly PatchForm[] = [
  { ...fixedVolumesForm, waitsForTime: true },
  { ...fixedVolumesForm, waitsForTime: true, acceptsAdvertisements: true },
  { ...fixedVolumesForm, waitsForTime: true, acceptsAdvertisements: true, isFirstForm: true },
];
