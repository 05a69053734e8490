/** Guards the namespaces that a user's program creates. Deleting one deletes all PVCs in it, which Pulumi does not know. */
import * as pulumi from "@pulumi/pulumi";
import { describeLoss, partialDeletionHint } from "../../../catalogue/plan/lost-volumes.ts";
import { cli } from "../../../config/command-name.ts";
import { types } from "../../../model/resource-types.ts";
import { nameOf } from "../../../model/urn.ts";
import { readNamespaceVolumes } from "../../../operations/guards/namespace-volumes.ts";
import { refusalHook } from "../../../operations/hooks/guard-hooks.ts";
import { passedRefusals } from "../../../operations/hooks/passed-refusals.ts";
import { readOwnState, type State } from "../../../operations/hooks/read-state.ts";
import { deployedIn } from "../../read/deployed.ts";

interface Metadata {
  name: string;
  uid?: string;
}

/** Call it in every run, before any resource: the engine needs the hook to delete a namespace that is no longer planned. */
export function guardOwnNamespaces(state: Promise<State> = readOwnState()): void {
  /** Names of the namespaces by those of their resources. An output or a generated name is not a string. */
  const planned = new Map<string, unknown>();
  const run = passedRefusals();
  // The run reports an unreadable state.
  state.catch(() => {});

  const problemOf = async (urn: string, outputs: Record<string, unknown> | undefined): Promise<string | undefined> => {
    const { name, uid } = (outputs?.metadata ?? {}) as Partial<Metadata>;
    const kubeconfig = name && deployedIn(await state).kubeconfig?.();
    if (!name || !kubeconfig) return undefined;
    const lost = await readNamespaceVolumes(kubeconfig, name, uid);
    if (lost.length === 0) return undefined;
    const isRenamed = [...planned].some(([resource, each]) => each === name && resource !== nameOf(urn));
    const hint = isRenamed
      ? `the program still contains it, so remove the old resource from Pulumi's state instead: ${cli("pulumi")} state delete '${urn}'`
      : partialDeletionHint;
    return `cannot delete namespace ${name}: ${describeLoss(lost)}; ${hint}`;
  };
  // After the creation, the engine would keep trying to delete the old namespace, even if the edit is reverted.
  const replacement = refusalHook("own-namespace", "own-namespace-replacement", async ({ urn }) =>
    problemOf(urn, (await state)[urn]?.outputs),
  );
  const deletion = refusalHook("own-namespace", "own-namespace-deletion", async ({ urn, name, oldOutputs }) => {
    const next = planned.get(name);
    // A destroy deletes a namespace that the program still has, and can do so before it deletes the deletion guard.
    const isPlanned =
      planned.has(name) && (typeof next !== "string" || next === (oldOutputs?.metadata as Metadata | undefined)?.name);
    return isPlanned || !run.isUpdate() ? undefined : problemOf(urn, oldOutputs);
  });
  pulumi.runtime.registerStackTransformation(({ type, name, props, opts }) => {
    // Orrery's own namespaces have their guards.
    if (type !== types.namespace || opts.retainOnDelete || opts.hooks?.beforeDelete?.length) return undefined;
    planned.set(name, props.metadata?.name);
    const beforeCreate = [replacement, ...(opts.hooks?.beforeCreate ?? [])];
    return { props, opts: { ...opts, hooks: { ...opts.hooks, beforeCreate, beforeDelete: [deletion] } } };
  });
}
