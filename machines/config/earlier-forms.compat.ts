import type { PatchForm } from "./types.ts";

/** The patches of earlier versions of Orrery, the newest first. Installed nodes keep them until they change. */
export const earlierForms: readonly PatchForm[] = [
  { waitsForTime: true },
  { waitsForTime: true, acceptsAdvertisements: true },
  { waitsForTime: true, acceptsAdvertisements: true, isFirstForm: true },
];
