import { resourceTypes } from "../../../operations/clients/custom-objects.ts";
import { failedWith } from "../../../operations/clients/errors.ts";
import { fieldManager, type Kubectl } from "../../../operations/clients/kubectl.ts";
import type { Machine } from "../../../operations/managed/machines.ts";

/** Changes labels or annotations, unless the machine is gone. The value null removes one. */
export async function patchMachine(
  kubectl: Kubectl,
  { name, cluster }: Pick<Machine, "name" | "cluster">,
  metadata: Partial<Record<"labels" | "annotations", Record<string, string | null>>>,
): Promise<void> {
  const patch = ["--type", "merge", "--patch", JSON.stringify({ metadata }), fieldManager];
  await kubectl("patch", resourceTypes.machine, name, "--namespace", cluster, ...patch).catch((error: unknown) => {
    if (!failedWith(error, "missing-object")) throw error;
  });
}
