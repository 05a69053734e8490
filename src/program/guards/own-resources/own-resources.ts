/**
 * Guards the Kubernetes resources in a user's program. Pulumi doesn't know which other objects and data are deleted
 * with them.
 */
import * as pulumi from "@pulumi/pulumi";
import { isKeptNamespaceResource } from "../../../addons/delivery/object-names.ts";
import { cli } from "../../../config/command-name.ts";
import { isUsersUpdate } from "../../../model/engine-command.ts";
import { messageOf } from "../../../model/message.ts";
import { awaitedLater } from "../../../model/observation.ts";
import { types } from "../../../model/resource-types.ts";
import type { StoredResources } from "../../../model/stored-resources.ts";
import { nameOf } from "../../../model/urn.ts";
import {
  optionsOf,
  type ProgramObjects,
  programObjects,
} from "../../../operations/guards/own-objects/program-objects.ts";
import { isPatch, isSameObject, objectIn } from "../../../operations/guards/own-objects/resource-objects.ts";
import { creationProblem, deletionProblem } from "../../../operations/guards/own-objects/second-owner.ts";
import { keepSharedObjects } from "../../../operations/guards/own-objects/shared-objects.ts";
import { engineCommand } from "../../../operations/hooks/engine-command.ts";
import { refusalHook, type Step } from "../../../operations/hooks/guard-hooks.ts";
import { hookLog } from "../../../operations/hooks/hooks.ts";
import { passedRefusals } from "../../../operations/hooks/passed-refusals.ts";
import { readOwnState } from "../../../operations/hooks/read-state.ts";
import { clusterOutputsIn } from "../../read/cluster-outputs.ts";
import { claimLossReader, scaleDownProblem } from "./lost-claims.ts";
import { upgradeHook } from "./own-releases.ts";
import { hasStoredHooks } from "./stored-hooks.compat.ts";
import { watchObjects } from "./watch-objects.ts";

/**
 * Adds hooks that refuse to delete PVCs, and to give an object a second owner. Call it in every run, before any
 * resource: Pulumi needs the hooks to delete a resource that is no longer planned.
 * @param folder of the project
 */
export function guardOwnResources(folder: string, state: Promise<StoredResources> = readOwnState()): void {
  const objects = programObjects();
  const run = passedRefusals();
  const isPreview = pulumi.runtime.isDryRun();
  // `--target` or `--exclude` can select the old name of a renamed resource without the new one, so a skipped new
  // resource still counts as the owner of its object.
  const keepsSkipped = isUsersUpdate(engineCommand());
  objects.state = state;
  // Avoid an unhandled rejection. Other code reports an unreadable state.
  awaitedLater(state);
  const lossOf = claimLossReader(objects);

  const sharedCreation = refusalHook("second-owner", "own-object-creation", async (step) => {
    const stored = await state;
    const addons = (clusterOutputsIn(stored).addons ?? []) as { name: string }[];
    return creationProblem(objects, step, {
      isOwner: (urn) => !isKeptNamespaceResource(nameOf(urn)),
      addons: addons.map(({ name }) => name),
      hasHooks: hasStoredHooks(stored),
      isPreview,
    });
  });
  const sharedDeletion = refusalHook("second-owner", "own-object-deletion", async (step) => {
    objects.deleted.add(step.urn);
    if (!run.isUpdate() || (await isKept(objects, step))) return undefined;
    return deletionProblem(objects, step, "user", keepsSkipped).catch(withWayOut(objects, step));
  });
  // Refuse a replacement before its creation. Afterwards, the engine would keep trying to delete the old resource, even
  // if the edit is reverted.
  const replacement = refusalHook("own-namespace", "own-namespace-replacement", async (step) => {
    const outputs = (await state).get(step.urn)?.outputs;
    if (!outputs || objects.deleted.has(step.urn)) return undefined;
    return lossOf({ ...step, oldOutputs: outputs, oldInputs: outputs }, "replacement");
  });
  const deletion = refusalHook("own-namespace", "own-namespace-deletion", async (step) => {
    objects.deleted.add(step.urn);
    if (!run.isUpdate()) return undefined;
    if (!(await isKept(objects, step))) return lossOf(step).catch(withWayOut(objects, step));
    // The program still has this resource, so the run is a destroy. If that destroy is refused, keep the PVCs here too,
    // because Pulumi can delete this resource despite the deletion guard's refusal.
    const refusal = await run.destroyProblem();
    return refusal && (await lossOf(step)) && refusal;
  });

  const scaleDown = refusalHook("own-namespace", "own-scale-down", (step) => scaleDownProblem(objects, step));
  const upgrade = upgradeHook(folder, objects);

  const warn = hookLog("warn");
  const sharedUpgrade = refusalHook("second-owner", "own-object-upgrade", async (step) => {
    await keepSharedObjects(objects, step, { isPreview, warn });
    return undefined;
  });

  watchObjects(objects, (type, props, isOwn) => {
    // Orrery's resources have their own guards.
    if (!isOwn) return type === types.helmRelease ? { beforeUpdate: [sharedUpgrade] } : {};
    const ofChange = /^kubernetes:apps\/v1:StatefulSet(Patch)?$/.test(type) ? [scaleDown] : [];
    if (isPatch(type, props)) return { beforeCreate: ofChange, beforeUpdate: ofChange };
    return {
      beforeCreate: [sharedCreation, replacement, ...ofChange],
      beforeUpdate: type === types.helmRelease ? [upgrade, sharedUpgrade] : ofChange,
      beforeDelete: [sharedDeletion, deletion],
    };
  });
}

/** Returns an error handler that adds a hint to a failed request, if the request may have gone to another cluster. */
function withWayOut(objects: ProgramObjects, step: Step): (error: unknown) => Promise<never> {
  return async (error) => {
    if (await objects.isOnlyProvider(optionsOf(step).provider)) throw error;
    throw new Error(
      `${messageOf(error)}; if that cluster is gone, or its credentials cannot read this, delete the object yourself, and run ${cli("pulumi")} state delete '${step.urn}' --target-dependents`,
    );
  };
}

/** Returns whether the program still has a resource as it is in the state. Only a destroy deletes such a resource. */
async function isKept(objects: ProgramObjects, step: Step): Promise<boolean> {
  const planned = objects.planned.find(({ urn }) => urn === step.urn);
  if (!planned || objects.created.has(step.urn) || !objects.hasProvider(planned, optionsOf(step).provider))
    return false;
  const stored = await objectIn(step.type, step.oldOutputs);
  return !planned.object || !stored || isSameObject(planned.object, stored);
}
