/** Guards the last step of a return to Pulumi: the deletion of the files of downstream clusters that still run. */
import { readTakeBackProblem } from "../../components/downstream-clusters/taken-back.ts";
import type { Deployed } from "../../facts/facts.ts";
import { allowed, refusedIf, unknown, type Verdict } from "../../facts/verdict.ts";
import { observe } from "../../operations/picture/observation.ts";
import { objectsIn } from "./removed-files.ts";

/**
 * Decides whether the files can be deleted. An engine reads from the running object whether to
 * prune it, so neither the files nor the state can tell.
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
