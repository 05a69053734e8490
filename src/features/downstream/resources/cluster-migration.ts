/**
 * Hooks that migrate a cluster between its possible forms: Cluster API objects or a `TenantCluster`, applied by Pulumi
 * or from a repository. The machines are kept: the new owner takes over the existing objects, and the old one gives
 * them up. Pulumi itself never deletes the object of a cluster (`retainOnDelete`). These hooks decide whether the
 * cluster is migrated or deleted.
 */
import type * as pulumi from "@pulumi/pulumi";
import { observe } from "../../../model/observation.ts";
import { types } from "../../../model/resource-types.ts";
import { isPartOf, typeOf } from "../../../model/urn.ts";
import { allowed, refused } from "../../../model/verdict.ts";
import { type Guard, guardHook } from "../../../operations/hooks/guard-hooks.ts";
import { resourceHook, whenKnown } from "../../../operations/hooks/hooks.ts";
import { fieldManagers, releaseFields } from "../operations/field-managers.ts";
import {
  deleteDefinition,
  deleteTenant,
  setKeep,
  tenantType,
  waitUntilReleased,
} from "../operations/tenant-clusters.ts";
import type { ClusterDeletion, DeletionArgs } from "./cluster-deletion.ts";
import type { DownstreamObjects } from "./cluster-plan.ts";

export type ClusterHooks = Record<"cluster" | "tenant" | "definition", pulumi.ResourceHookBinding>;

interface Args extends Pick<DeletionArgs, "kubeconfig" | "deployed"> {
  planned: DownstreamObjects;
  /** Runs before any deletion. */
  first: pulumi.ResourceHook;
  deletion: ClusterDeletion;
}

/** Creates the hooks. The name of the object is the name of the cluster. */
export function clusterHooks(name: string, args: Args): ClusterHooks {
  const { planned, first, kubeconfig, deletion } = args;
  const hook = (what: string, work: (cluster: string, config: string, urn: string) => Promise<void>) =>
    resourceHook(`${name}-${what}`, async ({ newInputs, oldInputs, urn }) => {
      const { metadata } = (newInputs ?? oldInputs) as { metadata: { name: string } };
      await work(metadata.name, await whenKnown(kubeconfig), urn);
    });

  // Otherwise, Crossplane would revert changes to objects that it has created from the TenantCluster.
  const takeBack = hook("take-back", async (cluster, config) => {
    if (await setKeep(cluster, true, config)) await waitUntilReleased(cluster, config);
  });
  const leaveObjects = hook("leave-objects", async (cluster, config, urn) => {
    const newForm = newFormOf(cluster, "cluster-api", args);
    if (newForm === "deleted") await deletion.deleteMachines(cluster, urn);
    // A previous migration in the opposite direction can have been interrupted.
    else if (newForm === "tenant-cluster" && (await setKeep(cluster, false, config))) {
      await releaseFields(cluster, { from: fieldManagers.pulumi, to: fieldManagers.crossplane }, config);
    }
  });
  const leaveTenant = hook("leave-tenant", async (cluster, config, urn) => {
    const newForm = newFormOf(cluster, "tenant-cluster", args);
    if (newForm === "tenant-cluster" || newForm === "kept") return;
    if (newForm === "deleted") return deletion.deleteMachines(cluster, urn, tenantType);
    if (!(await setKeep(cluster, true, config))) return;
    await waitUntilReleased(cluster, config);
    await deleteTenant(cluster, config);
    await releaseFields(cluster, { from: fieldManagers.crossplane, to: fieldManagers.pulumi }, config);
  });
  const leaveDefinition = hook("leave-definition", async (definition, config) => {
    if (planned.interfaces.some(({ metadata }) => metadata.name === definition) && planned.delivery === "git") return;
    await deleteDefinition(definition, config);
  });
  const warn = (form: Form) => warnOfMachines(`${name}-${form}-goes`, form, args);

  return {
    cluster: { beforeCreate: [takeBack], beforeDelete: [first, warn("cluster-api"), leaveObjects] },
    tenant: { beforeDelete: [first, warn("tenant-cluster"), leaveTenant] },
    definition: { beforeDelete: [first, leaveDefinition] },
  };
}

type Form = "cluster-api" | "tenant-cluster";

/**
 * Returns the new form of a cluster whose old object Pulumi deletes: `deleted` if the cluster must be deleted, `kept`
 * if another object in the state represents the same cluster, for example with a new API version.
 */
function newFormOf(name: string, before: Form, { planned, deployed }: Args): Form | "deleted" | "kept" {
  const plan = planned.clusters.find((cluster) => cluster.name === name);
  if (!plan) return "deleted";
  const form = plan.tenant ? "tenant-cluster" : "cluster-api";
  if (form !== before || planned.delivery !== "direct") return form;
  return deployed.isReplaced() ? "kept" : "deleted";
}

/** Warns in a preview that machines will be deleted. The engine only reports retained objects. */
function warnOfMachines(name: string, form: Form, args: Args): pulumi.ResourceHook {
  const guard: Guard = async (step) => {
    const { metadata } = step.oldInputs as { metadata: { name: string } };
    if (newFormOf(metadata.name, form, args) !== "deleted") return allowed;
    const problem = await observe(() => args.deletion.preview(metadata.name, form === "tenant-cluster", step));
    const text = `the cluster ${metadata.name} will be deleted with all of its machines`;
    if (!problem.isKnown) return { kind: "unknown", text: `${text}; ${problem.reason}`, losesData: true };
    return problem.value
      ? refused(problem.value)
      : { kind: "overridden", setting: "allowDataLoss", text, losesData: true };
  };
  const kind = form === "tenant-cluster" ? "TenantCluster" : "Cluster";
  args.deployed.preflight?.beforeDeletions(async (step) =>
    isPartOf(step.urn, types.downstreamClusters) && typeOf(step.urn) === kind ? guard(step) : allowed,
  );
  return guardHook("downstream-deletion", name, guard);
}
