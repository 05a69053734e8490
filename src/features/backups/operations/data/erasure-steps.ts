import type { ErasureAccess, ErasureSteps } from "../../../../operations/nodes/erased-disks.ts";
import { erasuresIn, markErasures, noteErasure, recordErasure, through } from "./erasures.ts";

export default {
  async beforeErasure(folder, node, erasure, access) {
    if (access) await recordErasure(erasuresIn(folder), node, erasure, withKubectl(access));
    else noteErasure(erasuresIn(folder), node, erasure);
  },
  catchUp: (folder, access) => markErasures(erasuresIn(folder), withKubectl(access)),
} satisfies ErasureSteps;

function withKubectl({ withTools, warn }: ErasureAccess): Parameters<typeof markErasures>[1] {
  return { withKubectl: (work) => withTools((tools) => through(tools)(work)), warn };
}
