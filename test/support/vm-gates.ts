import type { VmGates } from "../../src/operations/nodes/vms/update-hooks.ts";
import { apiWith } from "./guards.ts";

/** Returns the arguments of `vmHooks` for a VM that no guard has a reason to stop. */
export function vmGates(more: object = {}): VmGates {
  return {
    api: apiWith({ config: {} }),
    site: { stack: "x" },
    allowDataLoss: [],
    recordOf: () => undefined,
    keptInputs: () => [],
    deployedNode: () => undefined,
    isImported: () => false,
    areSeparate: () => false,
    pairProblem: async () => undefined,
    diskUse: async () => [],
    ...more,
  } as never;
}
