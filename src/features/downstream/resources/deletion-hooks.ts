/**
 * Hooks that run before Pulumi deletes objects of downstream clusters and thereby their machines, takes objects back
 * from Git, or changes objects that define machines.
 */

import type * as pulumi from "@pulumi/pulumi";
import { cli, settingsPlace } from "../../../config/command-name.ts";
import { clusterLabel } from "../../../model/downstream-names.ts";
import { decided } from "../../../model/guards.ts";
import { types } from "../../../model/resource-types.ts";
import { chainOf, isPartOf, stackOf, typeOf, urnOf } from "../../../model/urn.ts";
import { allowed, enforce, refused, refusedIf, type Verdict } from "../../../model/verdict.ts";
import { fixedSecretsHook } from "../../../operations/addons/fixed-secrets.ts";
import {
  endInterrupted,
  placeOfRelease,
  type ReleasePlace,
  removeRecords,
} from "../../../operations/addons/helm-records.ts";
import { ifLost } from "../../../operations/guards/deployed-stack.ts";
import { namespaceHooks } from "../../../operations/guards/live-namespaces.ts";
import { type Guard, guardHook } from "../../../operations/hooks/guard-hooks.ts";
import { resourceHook, whenKnown } from "../../../operations/hooks/hooks.ts";
import { takenBackHook } from "../../gitops/resources/take-back.ts";
import type { LossSettings } from "../operations/machine-loss.ts";
import { clusterDeletion, type DeletionArgs } from "./cluster-deletion.ts";
import { type ClusterHooks, clusterHooks } from "./cluster-migration.ts";
import { type DownstreamObjects, repositoryObjects } from "./cluster-plan.ts";
import { controlPlaneHooks, type RolloutArgs } from "./control-plane-hooks.ts";
import { type MachinePreflightArgs, machinesHook } from "./machines-hook.ts";
import { type SecondClusterArgs, secondClusterHook } from "./second-cluster.ts";
import { StepInputs } from "./step-inputs.ts";
import { workerHooks } from "./worker-hooks.ts";

/** Hooks by type of object. `machines` are objects that define machines; `secret` are the credentials of a cluster. */
export type RemovalHooks = ClusterHooks &
  Record<"object" | "machines" | "namespace" | "secret" | "release", pulumi.ResourceHookBinding> & {
    replace?: pulumi.ResourceHookBinding;
    /** For a secret of the stack that add-ons encrypt their data with. */
    encryptionKey?: pulumi.ResourceHookBinding;
    /** For a step after all changes of machines. */
    finish?: pulumi.ResourceHookBinding;
  };

/**
 * Creates the hooks. All objects share them and are identified by their names. A stack also needs them after its last
 * downstream cluster was removed from the stack file, because Pulumi cannot delete resources with unknown hooks.
 */
export function removalHooks(
  name: string,
  args: DeletionArgs & LossSettings & RolloutArgs & SecondClusterArgs & MachinePreflightArgs,
  /** Must pass before any object is created. @default none */
  check?: () => Promise<void>,
): Required<RemovalHooks> {
  const { downstream, addons, kubeconfig, deployed } = args;
  const clusters = downstream?.clusters ?? [];
  const keep = keepHook(name, args);
  const deletion = clusterDeletion(name, args);
  const emptyNamespace: Guard = async (step) => {
    const { metadata } = step.oldInputs as ObjectInputs;
    return refusedIf(await deletion.namespaceProblem(metadata.namespace ?? metadata.name, step));
  };
  const refuseFull = guardHook("downstream-namespace", `${name}-refuse-full`, emptyNamespace);
  deployed.preflight?.beforeDeletions(async (step) =>
    isPartOf(step.urn, types.downstreamClusters) && typeOf(step.urn) === "Namespace" ? emptyNamespace(step) : allowed,
  );
  const inputs = new StepInputs();
  const { before, finish, snapshot } = controlPlaneHooks(name, args, inputs);
  const guard = machinesHook(name, args, inputs);
  const beforeMachines = [guard, before];
  const ofMachines = { beforeCreate: beforeMachines, beforeUpdate: beforeMachines };
  const workers = workerHooks(name, args);
  const ofOwners = { ...ofMachines, afterUpdate: [workers.after] };
  const hooks = clusterHooks(name, { planned: downstream ?? nothing, first: keep, kubeconfig, deployed, deletion });
  const takenBack = takenBackHook(name, {
    objects: downstream?.delivery === "direct" ? repositoryObjects(downstream) : [],
    addons,
    kubeconfig,
  });
  const live = namespaceHooks(`${name}-downstream`, {
    namespaces: new Map(clusters.map(({ name }) => [name, {}])),
    kubeconfig,
    alsoNeeded: () => undefined,
  });
  const whole = replacementHook(name, args);
  const second = secondClusterHook(name, args);
  const fixed = fixedSecretsHook(`${name}-fixed-sources`, downstream?.services?.secrets ?? [], kubeconfig);
  const first = check ? [resourceHook(`${name}-before-objects`, check)] : [];
  const guarded = (binding: pulumi.ResourceHookBinding): pulumi.ResourceHookBinding => ({
    ...binding,
    beforeCreate: [...first, whole, takenBack, live.inside, ...(binding.beforeCreate ?? [])],
  });
  const release = (what: string, work: (place: ReleasePlace) => Promise<void>) =>
    resourceHook(`${name}-${what}`, async ({ newInputs }) =>
      work(placeOfRelease(newInputs, await whenKnown(kubeconfig))),
    );
  return {
    cluster: guarded({ ...hooks.cluster, beforeCreate: [second, ...(hooks.cluster.beforeCreate ?? [])] }),
    tenant: guarded({ ...hooks.tenant, ...ofOwners, beforeCreate: [second, ...beforeMachines] }),
    definition: guarded(hooks.definition),
    object: guarded({ beforeDelete: [keep] }),
    machines: guarded({ beforeDelete: [keep, guard], ...ofOwners }),
    replace: ofMachines,
    encryptionKey: { beforeCreate: [fixed], beforeUpdate: [fixed] },
    finish: { beforeCreate: [...first, finish], beforeUpdate: [finish, workers.finish, snapshot] },
    namespace: { beforeCreate: [...first, whole, live.namespace], beforeDelete: [refuseFull] },
    secret: {
      beforeCreate: [...first, live.inside, second],
      // If Pulumi also applies the cluster, it is deleted first.
      ...(downstream?.delivery === "git" ? { beforeDelete: [refuseFull] } : {}),
    },
    release: {
      beforeCreate: [live.inside, release("clear-release", removeRecords)],
      beforeUpdate: [release("recover-release", endInterrupted)],
    },
  };
}

function keepHook(name: string, { downstream, deployed }: DeletionArgs): pulumi.ResourceHook {
  const objects = new Set(downstream ? repositoryObjects(downstream).map(keyOf) : []);
  const verdictOn = ({ urn, oldInputs }: pulumi.ResourceHookArgs): Verdict => {
    const object = oldInputs as ObjectInputs;
    if (!objects.has(keyOf(object))) return allowed;
    if (downstream?.delivery === "direct") {
      if (isRetained(object) || !deployed.isReplaced()) return allowed;
      return refused(
        `cannot delete the ${nameOf(object)}: it is still planned, and machines of a running cluster may depend on it; remove it from the state instead: ${cli("pulumi")} state delete '${urn}'`,
      );
    }
    // All objects of a cluster depend on its `Cluster` and are removed from the state together with it.
    const cluster = object.metadata.labels?.[clusterLabel];
    const head =
      cluster === undefined
        ? urn
        : urnOf(stackOf(urn), [...chainOf(urn).slice(0, -1), types.clusterApiCluster], `${name}-cluster-${cluster}`);
    const what = `the ${nameOf(object)} would be deleted before Git has created it, and with a cluster all of its machines`;
    return refused(
      `${what}; remove it from the state instead: ${cli("pulumi")} state delete '${head}' --target-dependents`,
    );
  };
  return resourceHook(`${name}-keep-wanted`, async (step) => enforce(decided("downstream-objects", verdictOn(step))));
}

/** Rejects the replacement of objects that running clusters need. */
function replacementHook(name: string, { downstream, deployed }: DeletionArgs): pulumi.ResourceHook {
  return deployed.refuseReplacement("object-replacement", `${name}-keep-downstream`, (inputs) => {
    const object = inputs as unknown as ObjectInputs;
    const cluster = downstream?.clusters.find(
      (each) => each.name === (object.metadata.namespace ?? object.metadata.name),
    );
    const loss = cluster
      ? `all machines of cluster ${cluster.name} would be deleted, but it is still in ${settingsPlace()}; to replace its machines, change downstream.clusters.${cluster.name}.renewal`
      : "downstream clusters need it";
    return `cannot replace the ${nameOf(object)}: ${loss}; ${ifLost}`;
  });
}

interface ObjectInputs {
  kind: string;
  metadata: { name: string; namespace?: string; labels?: Record<string, string> };
}

const nothing: DownstreamObjects = { clusters: [], platform: [], interfaces: [], delivery: "direct" };

/** Returns whether Pulumi itself never deletes an object. */
function isRetained({ kind }: ObjectInputs): boolean {
  return kind === "Cluster" || kind === "TenantCluster" || kind === "CompositeResourceDefinition";
}

function nameOf({ kind, metadata }: ObjectInputs): string {
  return `${kind} ${metadata.name}`;
}

function keyOf({ kind, metadata }: ObjectInputs): string {
  return `${kind} ${metadata.namespace}/${metadata.name}`;
}
