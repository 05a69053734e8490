/** Guards the last step of moving downstream clusters from Git back to Pulumi: deleting their files while they run. */

import type { Deployed } from "../../../../model/facts.ts";
import { observe } from "../../../../model/observation.ts";
import { allowed, refusedIf, unknown, type Verdict } from "../../../../model/verdict.ts";
import { objectsIn } from "../../delivery/rendered-objects.ts";
import { readTakeBackProblem } from "../../resources/take-back.ts";

/**
 * Decides whether the files can be deleted without deleting the clusters. This needs the management cluster, because
 * Argo CD and Flux read from the live object whether to prune it.
 * @param files text of each file
 */
export async function keptFilesVerdict(
  stack: string,
  files: readonly string[],
  deployed: Pick<Deployed, "kubeconfig">,
): Promise<Verdict> {
  if (files.length === 0) return allowed;
  const kubeconfig = deployed.kubeconfig?.();
  if (kubeconfig === undefined) return unchecked(stack, "its state has no credentials");
  const seen = await observe(() =>
    readTakeBackProblem(stack, kubeconfig, ["argocd", "flux"], files.flatMap(objectsIn)),
  );
  return seen.isKnown ? refusedIf(seen.value) : unchecked(stack, seen.reason);
}

export function unchecked(stack: string, reason: string): Verdict {
  return unknown(`cannot ask ${stack} whether deleting the files would delete downstream clusters (${reason})`);
}
