import { patchForms } from "./patches/patch-forms.ts";
import type { PatchForm } from "./types.ts";

/** The patches of Orrery 1.4. They only differ for nodes with `maxSizeGiB`. */
export const fixedVolumesForm: PatchForm = { ...patchForms["v1.5"], hasFixedVolumes: true };

/** The forms of Orrery's patches before 1.4, newest first. Later forms are in `patch-forms.ts`. */
export const earlierForms: readonly PatchForm[] = [
  { ...fixedVolumesForm, waitsForTime: true },
  { ...fixedVolumesForm, waitsForTime: true, acceptsAdvertisements: true },
  { ...fixedVolumesForm, waitsForTime: true, acceptsAdvertisements: true, isFirstForm: true },
];
