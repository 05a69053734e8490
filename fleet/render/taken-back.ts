/** Guards the last step of a return to Pulumi: the deletion of the files of downstream clusters that still run. */
import { readTakeBackProblem } from "../../components/downstream-clusters/taken-back.ts";
import type { Deployed } from "../../facts/facts.ts";
import { observe } from "../../operations/picture/observation.ts";
import { objectsIn } from "./removed-files.ts";

/**
 * Returns why the files cannot be deleted yet; undefined if they can. An engine reads from the running object whether to
 * prune it, so neither the files nor the state can tell.
 * @param files text of each file
 */
export async function keptFilesProblem(
  stack: string,
  files: readonly string[],
  deployed: Pick<Deployed, "kubeconfig">,
): Promise<string | undefined> {
  if (files.length === 0) return undefined;
  const kubeconfig = deployed.kubeconfig?.();
  if (kubeconfig === undefined) return uncheckedProblem(stack, "its state has no credentials");
  const seen = await observe(() =>
    readTakeBackProblem(stack, kubeconfig, ["argocd", "flux"], files.flatMap(objectsIn)),
  );
  return seen.isKnown ? seen.value : uncheckedProblem(stack, seen.reason);
}

export function uncheckedProblem(stack: string, reason: string): string {
  return `cannot ask ${stack} whether deleting the files would delete downstream clusters (${reason}); run the command again with access to its state and to Kubernetes`;
}
