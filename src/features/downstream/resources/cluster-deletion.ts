/** Deletes downstream clusters before Pulumi deletes their objects. */

import * as pulumi from "@pulumi/pulumi";
import type { DeliveryHooksArgs } from "../../../addons/delivery/delivery-hooks.ts";
import { describeLoss, partialDeletionHint } from "../../../addons/plan/lost-volumes.ts";
import { cli } from "../../../config/command-name.ts";
import type { KubeconfigText } from "../../../model/kubeconfig.ts";
import { explained } from "../../../model/message.ts";
import { observe } from "../../../model/observation.ts";
import { failedWith } from "../../../operations/clients/errors.ts";
import { LiveCluster } from "../../../operations/clients/live-cluster.ts";
import { kubeconfigFor, type Step } from "../../../operations/hooks/guard-hooks.ts";
import { whenKnown } from "../../../operations/hooks/hooks.ts";
import { statusLog } from "../../../operations/hooks/status-log.ts";
import { readVolumes } from "../../../operations/observed/storage/claimed-volumes.ts";
import { deletionProblem } from "../../gitops/delivery/left-in-git.ts";
import { enginesWithGit, gitReaders } from "../../gitops/operations/git-readers.ts";
import { deleteCluster, namespaceProblem, pauseProblem } from "../operations/delete-cluster.ts";
import type { DownstreamObjects } from "./cluster-plan.ts";
import { platformApiVersion } from "./crossplane/definition.ts";

const removalTimeoutSeconds = 1800;

/**
 * What the hooks need to judge the deletion of a downstream object.
 * The add-ons are those of the management cluster, including engines that apply objects from Git.
 */
export interface DeletionArgs extends Pick<DeliveryHooksArgs, "addons" | "kubeconfig" | "deployed"> {
  /** Planned objects; undefined if no downstream clusters are left. */
  downstream?: DownstreamObjects;
  component: pulumi.Resource;
}

export type ClusterDeletion = ReturnType<typeof clusterDeletion>;

export function clusterDeletion(name: string, { downstream, addons, kubeconfig, deployed, component }: DeletionArgs) {
  const isPreview = pulumi.runtime.isDryRun();
  const report = statusLog(component);
  const currentKubeconfig = kubeconfigFor(kubeconfig);
  const deleting = new Set<string>();

  /** Returns why an engine would recreate the cluster. By default, rendering keeps its file in the repository. */
  const recreationProblem = async (cluster: string, config: string, isTenant: boolean) => {
    const identity = isTenant ? tenantIdentity : clusterIdentity;
    const object = { ...identity, metadata: { name: cluster, namespace: cluster } };
    const readers = await gitReaders(config, enginesWithGit(addons));
    return deletionProblem(name, addons, object, readers, " --taken-back");
  };

  return {
    /** Returns the reason why `up` will not be able to delete a cluster. */
    async preview(cluster: string, isTenant: boolean, step?: Step): Promise<string | undefined> {
      deleting.add(cluster);
      const config = isPreview || step?.early ? await currentKubeconfig(step) : undefined;
      if (config === undefined) return undefined;
      // The deletion asks again, and has the hint for a management cluster that is lost.
      const pause = await observe(() => pauseProblem(LiveCluster.at(config).kubectl, cluster));
      return (pause.isKnown && pause.value) || recreationProblem(cluster, config, isTenant);
    },

    /** Waits until the machines are gone. @param type resource type of the cluster's object, if it is a tenant */
    async deleteMachines(cluster: string, urn: string, type?: string): Promise<void> {
      const what = { name: cluster, timeoutSeconds: removalTimeoutSeconds, report, ...(type ? { type } : {}) };
      try {
        const config = await whenKnown(kubeconfig);
        const problem = await recreationProblem(cluster, config, type !== undefined);
        if (problem !== undefined) throw new Error(problem);
        await explained(`cluster ${cluster} was not deleted`, deleteCluster(LiveCluster.at(config).kubectl, what));
        report.done?.(`cluster ${cluster}`);
      } catch (error) {
        const { message } = error as Error;
        // Without the management cluster, the machines cannot be deleted automatically.
        const hint = failedWith(error, "not-connected", "closed-port")
          ? `; if the management cluster is lost, delete the VMs of ${cluster} manually, then remove the cluster from the state: ${cli("pulumi")} state delete '${urn}' --target-dependents`
          : "";
        throw new Error(`${message}${hint}`);
      }
    },

    async namespaceProblem(cluster: string, step?: Step): Promise<string | undefined> {
      const config = await currentKubeconfig(step);
      if (config === undefined) return undefined;
      // Pulumi deletes these machines first.
      const isEmptiedFirst = (isPreview || step?.early) && deleting.has(cluster);
      const subject = `nothing in the namespace ${cluster} was deleted`;
      const { kubectl } = LiveCluster.at(config);
      const problem = isEmptiedFirst ? undefined : await explained(subject, namespaceProblem(kubectl, cluster));
      if (problem !== undefined) return `${subject}: ${problem}`;
      const isRemoved = !downstream?.clusters.some((planned) => planned.name === cluster);
      return isRemoved && !deployed.isDestroyed ? volumeLoss(cluster, config) : undefined;
    },
  };
}

/** The program creates only credentials in the namespace of a cluster, so claims in it belong to another user. */
async function volumeLoss(namespace: string, kubeconfig: KubeconfigText): Promise<string | undefined> {
  const subject = `cannot delete namespace ${namespace}`;
  const volumes = await readVolumes(kubeconfig, subject);
  const lost = volumes.filter(({ isBound, claim }) => isBound && claim.namespace === namespace);
  return lost.length > 0 ? `${subject}: ${describeLoss(lost)}; ${partialDeletionHint}` : undefined;
}

const clusterIdentity = { apiVersion: "cluster.x-k8s.io/v1beta2", kind: "Cluster" };
const tenantIdentity = { apiVersion: platformApiVersion, kind: "TenantCluster" };
