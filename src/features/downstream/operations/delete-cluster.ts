/**
 * Deletes a `Cluster`, or the `TenantCluster` that created it, waits until Cluster API has deleted all of its machines,
 * and reports the progress. The provider would also wait, but without any messages.
 */
import { cli } from "../../../config/command-name.ts";
import { hintedStack } from "../../../config/hint-context.ts";
import { resourceTypes } from "../../../operations/clients/custom-objects.ts";
import { failedWith } from "../../../operations/clients/errors.ts";
import { type Kubectl, watch, watchSeconds } from "../../../operations/clients/kubectl.ts";
import { describeMachines, machinesOf } from "../../../operations/managed/machines.ts";
import { abandon } from "./control-planes.ts";
import { describePause, readPause } from "./pause.ts";

interface DeletionOptions {
  name: string;
  /** Resource type to delete. @default the `Cluster` */
  type?: string;
  timeoutSeconds: number;
  report: (message: string) => void;
}

/**
 * Deletes a cluster, if it exists. Can be repeated while the deletion is in progress.
 * @throws Error with the remaining machines after a timeout
 */
export async function deleteCluster(
  kubectl: Kubectl,
  { name, type = resourceTypes.cluster, timeoutSeconds, report }: DeletionOptions,
): Promise<void> {
  if (!(await clusterExists(kubectl, name, type))) return;
  const problem = await pauseProblem(kubectl, name);
  if (problem) throw new Error(problem);
  const place = [type, name, "--namespace", name];
  report(`cluster ${name}: deleting its machines`);
  // Cluster API keeps a Cluster until it has deleted its parts in order. In the foreground, Kubernetes would delete them
  // all at once, and a ProxmoxCluster can lose its credentials before its provider has released it.
  // A TenantCluster only waits for its Cluster in the foreground. Crossplane deletes that one in the background.
  const cascade = type === resourceTypes.cluster ? "background" : "foreground";
  await kubectl("delete", ...place, "--ignore-not-found", `--cascade=${cascade}`, "--wait=false");
  await abandon(kubectl, name);
  for (let waited = 0; !(await watch(kubectl, place, "delete"));) {
    waited += watchSeconds;
    const left = describeMachines(await machinesOf(kubectl, name));
    if (waited >= timeoutSeconds) {
      throw new Error(
        `it still exists after ${timeoutSeconds} seconds, with ${left || "no machines"}; ` +
          `check ${cli("kubectl")} get machines --namespace ${name} --output yaml, fix the cause, then run the same command again`,
      );
    }
    report(`cluster ${name}: ${left ? `still has ${left}` : "all machines are deleted"}`);
  }
}

/** Cluster API does not delete a paused cluster, and a requested deletion cannot be taken back. */
export async function pauseProblem(kubectl: Kubectl, name: string): Promise<string | undefined> {
  const cause = await readPause(kubectl, name);
  return cause && describePause(hintedStack(), name, cause);
}

/**
 * Returns why the namespace of a cluster that another tool manages cannot be deleted; undefined if it can. The deletion
 * would include the credentials for the machines.
 */
export async function namespaceProblem(kubectl: Kubectl, name: string): Promise<string | undefined> {
  if (!(await clusterExists(kubectl, name))) return undefined;
  return (
    `the cluster ${name} still exists, and its machines would be kept; delete it from the repository, or ` +
    `run ${cli("kubectl")} delete ${resourceTypes.cluster} ${name} --namespace ${name}, then run the same command again`
  );
}

/** Returns whether a cluster exists; false if its kind does not exist. */
async function clusterExists(kubectl: Kubectl, name: string, type: string = resourceTypes.cluster): Promise<boolean> {
  try {
    const place = [type, name, "--namespace", name];
    return (await kubectl("get", ...place, "--ignore-not-found", "--output", "name")).trim() !== "";
  } catch (error) {
    if (failedWith(error, "missing-type")) return false;
    throw error;
  }
}
