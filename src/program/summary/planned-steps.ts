/**
 * Finds the resources that a plain `pulumi preview` creates, updates, replaces or deletes, for the closing summary. The
 * program gets no events from the engine, so it watches its own registrations and hooks instead.
 */
import { isDeepStrictEqual } from "node:util";
import * as pulumi from "@pulumi/pulumi";
import { isKeptNamespaceResource } from "../../addons/delivery/object-names.ts";
import { probePrefix } from "../../model/guards.ts";
import { isOfFamily, types } from "../../model/resource-types.ts";
import type { StoredResources } from "../../model/stored-resources.ts";
import { chainOf, fullTypeOf, nameOf } from "../../model/urn.ts";
import { keyOf } from "../../operations/guards/expected-steps.ts";
import { resourceHook } from "../../operations/hooks/hooks.ts";
import { knownInputs } from "../../operations/hooks/plain-inputs.ts";
import { allResources } from "../../operations/sdk-patches/all-resources.ts";
import type { Change } from "./plan.ts";

const keyOfUrn = (urn: string): string => keyOf({ type: fullTypeOf(urn), name: nameOf(urn) });

/**
 * Returns whether a resource is a node's VM or configuration. Deleting either always calls a hook, so the summary is
 * also right with `--target` and `--refresh`.
 */
function isOfNode(urn: string): boolean {
  return (
    urn.includes(types.talosCluster) && [types.vm, types.configurationApply].some((type) => type === fullTypeOf(urn))
  );
}

export class PlannedSteps {
  private readonly registered = new Set<string>();
  private readonly steps = new Map<string, Change>();
  private stored = new Set<string>();
  private removed: string[] = [];

  /** Watches all resources that are constructed from now on. */
  constructor() {
    let hook: pulumi.ResourceHook | undefined;
    pulumi.runtime.registerStackTransformation(({ resource, type, name, props, opts }) => {
      this.registered.add(keyOf({ type, name }));
      for (const alias of opts.aliases ?? []) {
        pulumi.output(alias).apply((old) => {
          this.registered.add(
            typeof old === "string" ? keyOfUrn(old) : keyOf({ type: old.type ?? type, name: old.name ?? name }),
          );
        });
      }
      if (!(resource instanceof pulumi.CustomResource) || name.startsWith(probePrefix)) return undefined;
      hook ??= resourceHook("for-summary", (args) => this.note(args), { onDryRun: true });
      const { beforeCreate = [], beforeUpdate = [] } = opts.hooks ?? {};
      const hooks = { ...opts.hooks, beforeCreate: [...beforeCreate, hook], beforeUpdate: [...beforeUpdate, hook] };
      return { props, opts: { ...opts, hooks } };
    });
  }

  /**
   * Finds the resources that the preview deletes, by comparing the state with the registered ones. Hooks can't tell,
   * because a deletion only calls the hooks that an earlier `up` has stored. Must be called when all resources are
   * registered.
   */
  findRemoved(state: StoredResources): void {
    const all = allResources();
    for (const resource of all) this.registered.add(keyOf(resource));
    const remote = new Set(all.flatMap(({ type, isRemote }) => (isRemote ? type : [])));
    const urns = state.urns.filter((urn) => !isOfFamily(fullTypeOf(urn), "pulumi", "orrery"));
    const unseen = urns.filter((urn) => !this.registered.has(keyOfUrn(urn)) && !isKeptNamespaceResource(nameOf(urn)));
    this.stored = new Set(urns.map(keyOfUrn));
    this.removed = unseen.filter(
      (urn) =>
        !chainOf(urn)
          .slice(0, -1)
          .some((type) => remote.has(type)),
    );
  }

  /** Returns all changes of the preview. @param deletions URNs for which the engine has called a delete hook */
  changes(deletions: ReadonlySet<string>): Change[] {
    const seen = new Set([...deletions].map(keyOfUrn));
    const canBeDeleted = (urn: string): boolean => (isOfNode(urn) ? seen : this.stored).has(keyOfUrn(urn));
    return [
      ...[...this.steps.values()].map(
        (step): Change =>
          step.operation === "create" && canBeDeleted(step.urn) ? { ...step, operation: "replace" } : step,
      ),
      ...this.removed.filter(canBeDeleted).map((urn): Change => ({ urn, operation: "delete", properties: [] })),
    ];
  }

  private async note({ urn, type, oldInputs, newInputs = {} }: pulumi.ResourceHookArgs): Promise<void> {
    if (!oldInputs) {
      if (!isOfFamily(type, "pulumi")) this.steps.set(urn, { urn, operation: "create", properties: [] });
      return;
    }
    const [old, next] = await Promise.all([knownInputs(oldInputs), knownInputs(newInputs)]);
    const properties = Object.keys({ ...old, ...next }).filter(
      (key) =>
        !key.startsWith("__") && (pulumi.Output.isInstance(next[key]) || !isDeepStrictEqual(old[key], next[key])),
    );
    this.steps.set(urn, { urn, operation: "update", properties: properties.sort() });
  }
}
