/** Guards the namespaces, PVCs, databases and Helm releases of a user's program. Pulumi does not know that they hold data. */
import * as pulumi from "@pulumi/pulumi";
import { belongsTo, describeLoss, partialDeletionHint } from "../../../catalogue/plan/lost-volumes.ts";
import { cli } from "../../../config/command-name.ts";
import type { KubeconfigText } from "../../../model/kubeconfig.ts";
import { remoteComponents, types } from "../../../model/resource-types.ts";
import { chainOf, fullTypeOf, stackOf, urnOf } from "../../../model/urn.ts";
import {
  type Place,
  readNamespaceVolumes,
  readObjectVolumes,
  readReleaseVolumes,
} from "../../../operations/guards/namespace-volumes.ts";
import { refusalHook } from "../../../operations/hooks/guard-hooks.ts";
import { whenSettled } from "../../../operations/hooks/hooks.ts";
import { passedRefusals } from "../../../operations/hooks/passed-refusals.ts";
import { readOwnState, type State } from "../../../operations/hooks/read-state.ts";
import type { Volume } from "../../../operations/observed/storage/claimed-volumes.ts";
import { ownTransform } from "../../../operations/sdk-patches/engine-transforms.ts";
import { deployedIn } from "../../read/deployed.ts";
import { upgradeHook } from "../charts/own-releases.ts";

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
  /** Set once it is registered. The engine deletes a resource before that only to replace it. */
  urn?: string;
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

/**
 * Call it in every run, before any resource: the engine needs the hook to delete a resource that is no longer planned.
 * @param folder of the project
 */
export function guardOwnNamespaces(folder: string, state: Promise<State> = readOwnState()): void {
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
      (each) => each.type === type && (each.urn ?? urn) !== urn && each.name === name && canBe(each, place),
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
  const deletion = refusalHook("own-namespace", "own-namespace-deletion", async ({ urn, oldOutputs }) => {
    if (!run.isUpdate()) return undefined;
    const isKept = planned.some((each) => each.urn === urn && canBe(each, placeIn(each.type, oldOutputs)));
    if (!isKept) return problemOf(urn, oldOutputs);
    // A destroy deletes a resource that the program still has, and can do so although the deletion guard refuses it.
    const refusal = await run.destroyProblem();
    // An update also gets here, when it replaces a resource with a generated name.
    return refusal && (await problemOf(urn, oldOutputs)) && refusal;
  });

  /** Adds a resource to the plan, and returns its hooks. @param urn resolves once the resource is registered */
  const guard = (type: string, props: pulumi.Inputs, urn: Promise<string>, hooks: pulumi.ResourceHookBinding = {}) => {
    const entry: Planned = { type };
    planned.push(entry);
    // The engine reports failed inputs and registrations.
    whenSettled(pulumi.output(placeIn(type, props))).then(
      (place) => Object.assign(entry, { name: place?.name, namespace: place?.namespace }),
      () => {},
    );
    urn.then(
      (registered) => Object.assign(entry, { urn: registered }),
      () => {},
    );
    const { beforeCreate = [], beforeDelete = [] } = hooks;
    return { ...hooks, beforeCreate: [replacement, ...beforeCreate], beforeDelete: [deletion, ...beforeDelete] };
  };

  /**
   * Returns a transform for the children of a component, which have already inherited `retainOnDelete` there. One for the
   * whole stack would make the SDK construct each resource in the inputs of others again, outside of the run.
   * Source: github.com/pulumi/pulumi, v3.280.0: pkg/resource/deploy/source_eval.go (`RegisterResource`).
   * @param component resolves once it is registered, which is after all of its children
   */
  const guardChildren = (component: () => Promise<string>): pulumi.ResourceTransform =>
    ownTransform(({ type, name, props, opts }) => {
      // The program can construct further children.
      const isGuarded = opts.hooks?.beforeDelete?.some((hook) => hook.name === deletion.name);
      if (!holders[type] || opts.retainOnDelete || isGuarded) return undefined;
      const urn = component().then((parent) => urnOf(stackOf(parent), [...chainOf(parent), type], name));
      // The SDK passes an absent option as false. That would overrule the provider, which deletes a PVC to replace it.
      const deleteBeforeReplace = (opts as pulumi.CustomResourceOptions).deleteBeforeReplace || undefined;
      return { props, opts: { ...opts, deleteBeforeReplace, hooks: guard(type, props, urn, opts.hooks) } };
    });

  let upgrade: pulumi.ResourceHook | undefined;
  pulumi.runtime.registerStackTransformation(({ resource, type, props, opts }) => {
    // A reference to a registered resource has no inputs.
    if (opts.urn) return undefined;
    // The resource only has a URN after its constructor.
    const whenRegistered = (): Promise<string> => Promise.resolve().then(() => whenSettled(resource.urn));
    if (remoteComponents.has(type))
      return { props, opts: { ...opts, transforms: [...(opts.transforms ?? []), guardChildren(whenRegistered)] } };
    // Orrery's own resources have their guards.
    if (!holders[type] || opts.hooks?.beforeDelete) return undefined;
    const hooks = opts.retainOnDelete ? { ...opts.hooks } : guard(type, props, whenRegistered(), opts.hooks);
    if (type === types.helmRelease) {
      upgrade ??= upgradeHook(folder, state);
      hooks.beforeUpdate = [upgrade, ...(hooks.beforeUpdate ?? [])];
    }
    return { props, opts: { ...opts, hooks } };
  });
}
