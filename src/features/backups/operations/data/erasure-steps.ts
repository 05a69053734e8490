import type { ErasureAccess, ErasureSteps } from "../../../../operations/nodes/erased-disks.ts";
import { erasuresIn, markErasures, noteErasure, recordErasure } from "./erasures.ts";

export const erasureSteps: ErasureSteps = {
  async beforeErasure(folder, node, erasure, access) {
    if (access) await recordErasure(erasuresIn(folder), node, erasure, accessOf(access));
    else noteErasure(erasuresIn(folder), node, erasure);
  },
  catchUpOnErasures: (folder, access) => markErasures(erasuresIn(folder), accessOf(access)),
};

function accessOf({ live, warn }: ErasureAccess): Parameters<typeof markErasures>[1] {
  return { kubectl: live.kubectl, warn };
}
