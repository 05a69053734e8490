/** Guards the namespaces, PVCs, databases and Helm releases of a user's program. Pulumi does not know that they hold data. */
import * as pulumi from "@pulumi/pulumi";
import { belongsTo, describeLoss, partialDeletionHint } from "../../../catalogue/plan/lost-volumes.ts";
import { cli } from "../../../config/command-name.ts";
import type { KubeconfigText } from "../../../model/kubeconfig.ts";
import { types } from "../../../model/resource-types.ts";
import { fullTypeOf, nameOf } from "../../../model/urn.ts";
import {
  type Place,
  readNamespaceVolumes,
  readObjectVolumes,
  readReleaseVolumes,
} from "../../../operations/guards/namespace-volumes.ts";
import { refusalHook } from "../../../operations/hooks/guard-hooks.ts";
import { whenRegistered, whenSettled } from "../../../operations/hooks/hooks.ts";
import { passedRefusals } from "../../../operations/hooks/passed-refusals.ts";
import { readOwnState, type State } from "../../../operations/hooks/read-state.ts";
import type { Volume } from "../../../operations/observed/storage/claimed-volumes.ts";
import { deployedIn } from "../../read/deployed.ts";

interface Holder {
  noun: string;
  /** Reads the volumes that are deleted with it. */
  read: (kubeconfig: KubeconfigText, place: Place) => Promise<Volume[]>;
}

const objectHolder = (noun: string, resource: string, kind: string, group = ""): Holder => ({
  noun,
  read: (kubeconfig, place) =>
    readObjectVolumes(kubeconfig, resource, place, (volume) => belongsTo(volume, { kind, group, name: place.name })),
});

const holders: Record<string, Holder> = {
  [types.namespace]: { noun: "namespace", read: (config, { name, uid }) => readNamespaceVolumes(config, name, uid) },
  [types.volumeClaim]: objectHolder("PVC", "persistentvolumeclaims", "PersistentVolumeClaim"),
  [types.database]: objectHolder("database", "clusters.postgresql.cnpg.io", "Cluster", "postgresql.cnpg.io"),
  [types.helmRelease]: { noun: "Helm release", read: readReleaseVolumes },
};

interface Planned extends Partial<Place> {
  type: string;
  resource: string;
  /** The engine deletes a resource before it has registered it only to replace it. */
  isRegistered?: true;
}

/** Returns the part of the inputs or outputs that has the name and the namespace. */
function placeIn(type: string, values: Record<string, unknown> = {}): Partial<Place> {
  const place = type === types.helmRelease ? { name: values.name, namespace: values.namespace } : values.metadata;
  return (place ?? {}) as Partial<Place>;
}

/** Returns whether a resource can be the object. A name or namespace that the provider chooses matches any. */
function canBe(planned: Planned, { name, namespace }: Partial<Place>): boolean {
  return (planned.name ?? name) === name && (planned.namespace ?? namespace) === namespace;
}

/** Call it in every run, before any resource: the engine needs the hook to delete a resource that is no longer planned. */
export function guardOwnNamespaces(state: Promise<State> = readOwnState()): void {
  const planned: Planned[] = [];
  const run = passedRefusals();
  // The run reports an unreadable state.
  state.catch(() => {});

  const problemOf = async (urn: string, outputs: Record<string, unknown> | undefined): Promise<string | undefined> => {
    const type = fullTypeOf(urn);
    const [holder, place] = [holders[type], placeIn(type, outputs)];
    const { name, namespace, uid } = place;
    const kubeconfig = name && deployedIn(await state).kubeconfig?.();
    if (!holder || !name || !kubeconfig) return undefined;
    const lost = await holder.read(kubeconfig, { name, namespace: namespace || "default", uid });
    if (lost.length === 0) return undefined;
    const isRenamed = planned.some(
      (each) => each.type === type && each.resource !== nameOf(urn) && each.name === name && canBe(each, place),
    );
    const hint = isRenamed
      ? `the program still contains it, so remove the old resource from Pulumi's state instead: ${cli("pulumi")} state delete '${urn}'`
      : partialDeletionHint;
    return `cannot delete ${holder.noun} ${name}: ${describeLoss(lost)}; ${hint}`;
  };
  // After the creation, the engine would keep trying to delete the old resource, even if the edit is reverted.
  const replacement = refusalHook("own-namespace", "own-namespace-replacement", async ({ urn }) =>
    problemOf(urn, (await state)[urn]?.outputs),
  );
  const deletion = refusalHook("own-namespace", "own-namespace-deletion", async ({ urn, name, oldOutputs }) => {
    const type = fullTypeOf(urn);
    // A destroy deletes a resource that the program still has, and can do so before it deletes the deletion guard.
    const isKept = planned.some(
      (each) =>
        each.type === type && each.resource === name && each.isRegistered && canBe(each, placeIn(type, oldOutputs)),
    );
    return isKept || !run.isUpdate() ? undefined : problemOf(urn, oldOutputs);
  });
  pulumi.runtime.registerStackTransformation(({ resource, type, name, props, opts }) => {
    // Orrery's own resources have their guards.
    if (!holders[type] || opts.retainOnDelete || opts.hooks?.beforeDelete) return undefined;
    const entry: Planned = { type, resource: name };
    planned.push(entry);
    // The engine reports failed inputs and registrations.
    whenSettled(pulumi.output(placeIn(type, props))).then(
      (place) => Object.assign(entry, { name: place?.name, namespace: place?.namespace }),
      () => {},
    );
    // The resource only has a URN after its constructor.
    Promise.resolve()
      .then(() => whenRegistered([resource]))
      .then(
        () => Object.assign(entry, { isRegistered: true }),
        () => {},
      );
    const beforeCreate = [replacement, ...(opts.hooks?.beforeCreate ?? [])];
    return { props, opts: { ...opts, hooks: { ...opts.hooks, beforeCreate, beforeDelete: [deletion] } } };
  });
}
