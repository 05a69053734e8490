/**
 * Surrounds the resources of a stack with two safeguards. The preflight checks an update before its first change. The
 * deletion guard is a resource that follows all others, so that a destroy deletes it first, and its hook can refuse.
 */

import { AsyncResource } from "node:async_hooks";
import * as pulumi from "@pulumi/pulumi";
import type { ApiContext } from "../../../components/network/api-resources.ts";
import { observe } from "../../model/observation.ts";
import { DeletionGuard } from "../../operations/guards/deletion-guard.ts";
import { DeployedStack } from "../../operations/guards/deployed-stack.ts";
import { programObjects } from "../../operations/guards/own-objects/program-objects.ts";
import { Preflight } from "../../operations/guards/preflight.ts";
import { engineCommand } from "../../operations/hooks/engine-command.ts";
import { whenRegistered } from "../../operations/hooks/hooks.ts";
import { passedRefusals } from "../../operations/hooks/passed-refusals.ts";
import { Leftovers } from "../../proxmox/leftovers.ts";
import { recordOf } from "../cluster/record.ts";
import { awaitsEtcd, emptiedNodeOf } from "../mode.ts";
import type { OpenedStack } from "../open-stack.ts";
import type { Outputs } from "../options.ts";
import { clusterOutputsIn } from "../read/cluster-outputs.ts";
import { isEmpty } from "../read/deployed.ts";
import { watchOmissions } from "./flags/kept-outputs.ts";
import { guardSettingsRecord } from "./older-releases.compat.ts";
import { retainedRecord } from "./own-resources/retained-record.ts";
import { storedHooksRecord } from "./own-resources/stored-hooks.compat.ts";

interface Protection {
  /** Returns why the stack must not be destroyed; undefined if it may be. */
  destroyProblem: () => Promise<string | undefined>;
  /** Returns whether the deletion guard gets Pulumi's `protect`. Called after the resources are constructed. */
  protect: () => boolean;
  /** Returns further outputs to store in the deletion guard. Called after the resources are constructed. */
  record: () => Outputs;
  /** Returns the outputs of a run that leaves out some resources. */
  keptOutputs: (planned: Outputs) => Outputs;
  /** Whether a destroy of only some resources is refused. */
  isIndivisible: boolean;
  /** Whether an update changes something that runs, and so needs a preflight. */
  isRunning: boolean;
  /** Returns the kubeconfig with which the preflight reaches the cluster. Undefined without a cluster. */
  storedKubeconfig: (() => string) | undefined;
  /** Runs before the provider deletes a VM, and can refuse that. */
  beforeVmDeletion: pulumi.ResourceHookFunction;
}

export interface StackGuard {
  /** Access to Proxmox VE and to the state, for hooks. */
  apiContext: ApiContext;
  leftovers: Leftovers;
  /**
   * Calls the function that registers the stack's resources, and adds the deletion guard.
   * @param register can return a promise of later outputs in `nodeChanges`
   * @returns all outputs
   */
  around(register: () => Promise<Outputs>): Promise<Outputs>;
}

/** @throws pulumi.RunError if the stack is about to be destroyed but is protected */
export async function guardStack(opened: OpenedStack, protection: Protection): Promise<StackGuard> {
  const { state, proxmox, options } = opened;
  const { mode } = options;
  const destroying = mode.kind === "destroy";
  const refusal = destroying ? await protection.destroyProblem() : undefined;
  if (refusal !== undefined) throw new pulumi.RunError(refusal);

  const { urns } = state;
  const deployed = new DeployedStack(urns, destroying, engineCommand().verb !== undefined);
  deployed.checkout = opened.checkout;
  const passed = passedRefusals();
  passed.isUpdate = () => deployed.isReplaced();
  passed.destroyProblem = AsyncResource.bind(protection.destroyProblem);
  const isReplacing = emptiedNodeOf(mode) !== undefined;
  passed.isReplacing = isReplacing;
  if (
    protection.isRunning &&
    !pulumi.runtime.isDryRun() &&
    !destroying &&
    mode.kind !== "import" &&
    !awaitsEtcd(mode)
  ) {
    const storedKubeconfig = protection.storedKubeconfig?.();
    deployed.preflight = new Preflight({ state, storedKubeconfig, isReplacing });
  }
  const keepsOutputs = await watchOmissions(state, options.own);
  return {
    apiContext: { api: proxmox.api, state, deployed },
    leftovers: new Leftovers(isEmpty(state) ? [] : urns, proxmox.api, protection.beforeVmDeletion),
    around: async (register) => {
      const outputs = await register().catch((error: unknown) => {
        deployed.preflight?.abandon();
        throw error;
      });
      return withDeletionGuard(outputs, opened, protection, deployed, keepsOutputs());
    },
  };
}

async function withDeletionGuard(
  { nodeChanges, ...others }: Outputs,
  { options: { own }, state, checkout, guardSettings, resources }: OpenedStack,
  { destroyProblem, protect, record: further, keptOutputs, isIndivisible }: Protection,
  deployed: DeployedStack,
  keepsOutputs: boolean,
): Promise<Outputs> {
  // Register the deletion guard without waiting for these outputs. Once the nodes have changed, Pulumi may have
  // stopped, and would accept no further resource.
  const all = Promise.resolve(nodeChanges as Outputs | undefined)
    .then((late) => ({ ...others, ...late }))
    .then((planned) => (keepsOutputs ? keptOutputs(planned) : planned));
  // A user's own program has its own stack outputs, so store the cluster's outputs in the deletion guard for the next
  // run.
  const ofCluster =
    own && observe(() => all).then((seen) => recordOf(seen.isKnown ? seen.value : clusterOutputsIn(state)));
  const ofProtection = further();
  const record = Promise.resolve(ofCluster).then((recorded) => ({
    ...recorded,
    ...ofProtection,
    ...retainedRecord(programObjects(), state),
    ...storedHooksRecord(programObjects(), state),
    ...guardSettingsRecord(guardSettings),
    checkout,
  }));
  const guard = new DeletionGuard({
    problem: destroyProblem,
    protect: protect(),
    before: resources(),
    deployed,
    isIndivisible,
    record,
  });
  if (own) await Promise.all([all, whenRegistered([guard])]).then(own.onRegistered);
  return all;
}
