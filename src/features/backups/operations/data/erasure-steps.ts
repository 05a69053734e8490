import type { ErasureAccess, ErasureSteps } from "../../../../operations/nodes/erased-disks.ts";
import { erasuresIn, markErasures, noteErasure, recordErasure, through } from "./erasures.ts";

export const erasureSteps: ErasureSteps = {
  async beforeErasure(folder, node, erasure, access) {
    if (access) await recordErasure(erasuresIn(folder), node, erasure, withKubectl(access));
    else noteErasure(erasuresIn(folder), node, erasure);
  },
  catchUpOnErasures: (folder, access) => markErasures(erasuresIn(folder), withKubectl(access)),
};

function withKubectl({ withTools, warn }: ErasureAccess): Parameters<typeof markErasures>[1] {
  return { withKubectl: (work) => withTools((tools) => through(tools)(work)), warn };
}
