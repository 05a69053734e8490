/**
 * Waits for a rollout of workers. The status of a MachineDeployment is not enough: for a few seconds after a change, it has
 * the new generation and still reports no rollout, which ends the waits of Pulumi and Crossplane.
 * Source: github.com/kubernetes-sigs/cluster-api, v1.12.10 and v1.14.2: machinedeployment_status.go (`RollingOut` summarizes
 * conditions that another controller writes later).
 */
import { valueAt } from "../../../config/schema-tree.ts";
import type { KubernetesObject } from "../../../model/facts.ts";
import { resourceTypes } from "../../../operations/clients/custom-objects.ts";
import { type Kubectl, listObjects } from "../../../operations/clients/kubectl.ts";
import { describeMachines, machinesOf } from "../../../operations/managed/machines.ts";
import { tryUntil } from "../../../util/wait.ts";

/**
 * Waits until no worker has an earlier template. Cluster API only deletes a healthy one when its successor is available.
 * @param deployment name of a MachineDeployment. @default all of the cluster
 * @throws Error that names the machines after the timeout
 */
export async function waitForWorkers(
  kubectl: Kubectl,
  cluster: string,
  timeoutSeconds: number,
  deployment?: string,
): Promise<void> {
  const list = (type: string): Promise<KubernetesObject[]> => listObjects(kubectl, type, "--namespace", cluster);
  const problems = await tryUntil(async () => {
    const sets = await list(resourceTypes.set);
    if (sets.length === 0) return [];
    const [owners, all] = await Promise.all([list(resourceTypes.deployment), machinesOf(kubectl, cluster)]);
    const workers = all.filter(({ group, controlPlane }) => !controlPlane && group === (deployment ?? group));
    const outdated = workers.filter(({ set, group }) => {
      const [has, wanted] = [templateOf(sets, set), templateOf(owners, group)];
      return has && wanted && has !== wanted;
    });
    const shown = workers.filter((each) => !each.ready || outdated.includes(each));
    return outdated.length > 0 ? [describeMachines(shown)] : [];
  }, timeoutSeconds);
  if (problems.length === 0) return;
  throw new Error(
    `the workers of the cluster ${cluster} have not been replaced: ${problems.join("; ")}; fix the cause or revert the change, then run \`up\` again`,
  );
}

/** Returns the fields whose change replaces machines; undefined if no object has the name. */
function templateOf(objects: readonly KubernetesObject[], name: string | undefined): string | undefined {
  const object = objects.find(({ metadata }) => metadata.name === name);
  const paths = [["version"], ["infrastructureRef", "name"], ["bootstrap", "configRef", "name"]];
  return object && paths.map((path) => valueAt(object, ["spec", "template", "spec", ...path])).join();
}
