import { AsyncResource } from "node:async_hooks";
import { setImmediate as nextTurn } from "node:timers/promises";
import { Command } from "@pulumi/command/local/command.js";
import * as pulumi from "@pulumi/pulumi";
import { settingsPlace } from "../../config/command-name.ts";
import { isOfFamily, remoteComponents, types } from "../../model/resource-types.ts";
import { fullTypeOf, nameOf } from "../../model/urn.ts";
import { knownValue } from "../hooks/after-up.ts";
import { refusalHook } from "../hooks/guard-hooks.ts";
import { hookLog, resourceHook, whenRegistered } from "../hooks/hooks.ts";
import type { DeployedStack } from "./deployed-stack.ts";

interface Collected {
  resources: pulumi.Resource[];
  /** Whether Pulumi has skipped one of the resources, for example because a refresh has found that it is gone. */
  hasSkipped: boolean;
}

interface DeletionGuardArgs {
  /** Returns why the stack must not be destroyed; undefined if it may be. */
  problem: () => Promise<string | undefined>;
  /** Whether Pulumi protects the guard as well. @default false */
  protect?: boolean;
  /** Resources that are deleted after the guard. */
  before: Promise<Collected>;
  /** Gets `isDestroyed` set when the destroy of the whole stack begins. */
  deployed: DeployedStack;
  /** Whether a destroy of only some resources is refused. */
  isIndivisible: boolean;
  /** Values for the next run. Like the outputs of a stack, they are only stored if all resources succeed. @default none */
  record?: Promise<pulumi.Inputs>;
}

export const guardReplacement = "the deletion guard cannot be replaced";

export const partialDestroy = (): string =>
  "a cluster can only be destroyed as a whole, without --target, --exclude and --exclude-protected; " +
  `to delete a node or an add-on, remove it from ${settingsPlace()} and run \`up\``;

/**
 * The resource that decides whether its stack can be destroyed. It exists only in Pulumi's state and depends on all
 * other resources, so Pulumi deletes it first, and deletes nothing else if its hook refuses.
 * Source: github.com/pulumi/pulumi, v3.259.0: pkg/resource/deploy/deployment_executor.go, `performPostSteps`
 * (dependencies of a resource are not deleted if its own deletion failed); pkg/engine/destroy.go, `newDestroySource` (a
 * destroy that does not run the program is rejected once a resource has such a hook).
 */
export class DeletionGuard extends pulumi.ComponentResource {
  constructor({ problem, protect = false, before, deployed, isIndivisible, record }: DeletionGuardArgs) {
    const problemOf = AsyncResource.bind(problem);
    const beginDestroy = async () => {
      const reason = await problemOf();
      deployed.isDestroyed = reason === undefined;
      return reason;
    };
    // Refuse to replace the guard: that also deletes the old guard, so the rest of the `up` would look like a destroy.
    const keep = deployed.refuseReplacement("record-replacement", "keep-guard", () => guardReplacement);
    super(
      types.deletionGuard,
      // The name is fixed, so that renaming the stack keeps this resource. Pulumi could not delete a guard with an old
      // name, because the program would no longer register its hook.
      "deletion-guard",
      {},
      {
        dependsOn: before.then<pulumi.Resource[]>(({ resources }) => resources),
        protect,
        hooks: { beforeCreate: [keep], beforeDelete: [refusalHook("destroy", "may-be-destroyed", beginDestroy)] },
      },
    );
    if (isIndivisible) this.refusePartialDestroy(problemOf, keep, deployed);
    // Register no outputs if Pulumi has skipped a dependency: it then skips the guard too, and `refresh --run-program`
    // would fail on the outputs.
    // Source: github.com/pulumi/pulumi, v3.279.0: pkg/resource/deploy/step_generator.go (`hasSkippedDependencies`).
    // biome-ignore lint/plugin: the registration reports the error
    before.then(
      ({ hasSkipped }) => hasSkipped || super.registerOutputs(record),
      () => {},
    );
  }

  /**
   * Does nothing, because Pulumi's SDK would call it with empty outputs before the constructor registers the real ones.
   */
  protected override registerOutputs(): void {}

  /**
   * Creates a resource that is deleted before the guard, and whose deletion fails unless the whole stack is destroyed.
   * The command line can't prove that: it can be unknown, and dependencies and `protect` also decide what is deleted.
   * But Pulumi only runs the `delete` command if the resource in `deletedWith` stays, and the stack's own resource
   * stays as long as any of its children does.
   * Source: github.com/pulumi/pulumi, v3.279.0: pkg/resource/deploy/step.go, `DeleteStep.Apply`; step_generator.go,
   * `getTargetDependents` and `getExcludeDependencies`.
   */
  private refusePartialDestroy(
    problemOf: DeletionGuardArgs["problem"],
    keep: pulumi.ResourceHook,
    deployed: DeployedStack,
  ): void {
    const report = hookLog("info");
    // A preview runs no commands, so it can only state the rule.
    const isUndecided = pulumi.runtime.isDryRun() && !deployed.isDestroyed;
    const check = async () => {
      const reason = await problemOf();
      if (reason === undefined && isUndecided) report(partialDestroy());
      return reason;
    };
    new Command(
      "whole-stack",
      {
        delete: 'echo "$REFUSAL"; exit 1',
        environment: { REFUSAL: `nothing was deleted: ${partialDestroy()}` },
        logging: "none",
        addPreviousOutputInEnv: false,
      },
      {
        parent: this,
        deletedWith: pulumi.runtime.getStackResource(),
        hooks: { beforeCreate: [keep], beforeDelete: [refusalHook("destroy", "may-begin-destroy", check)] },
      },
    );
  }
}

/**
 * Collects the resources that are registered from now on, as the dependencies of the deletion guard.
 * @param state URNs in the state
 * @returns a function that lists only the resources that are in the state or that this run creates. A destroy and an
 * `up --target` skip other new resources, and would skip the guard too if it depended on them
 */
export function collectResources(state: readonly string[]): () => Promise<Collected> {
  const keyOf = (urn: string) => `${fullTypeOf(urn)} ${nameOf(urn)}`;
  const keys = new Set(state.map(keyOf));
  const resources: { resource: pulumi.Resource; key: string; isRemote: boolean; parent?: pulumi.Resource }[] = [];
  // Components and new resources in a preview have no ID, so only a hook shows that the engine hasn't skipped them.
  const planned = new Set<string>();
  let note: pulumi.ResourceHook | undefined;
  pulumi.runtime.registerStackTransformation(({ resource, type, name, props, opts }) => {
    const key = `${type} ${name}`;
    const isRemote = remoteComponents.has(type);
    resources.push({ resource, key, isRemote, parent: opts.parent });
    if (!pulumi.runtime.isDryRun() && !isRemote) return undefined;
    note ??= resourceHook("is-planned", ({ urn }) => void planned.add(keyOf(urn)), { onDryRun: true });
    const beforeCreate = [...(opts.hooks?.beforeCreate ?? []), note];
    return { props, opts: { ...opts, hooks: { ...opts.hooks, beforeCreate } } };
  });
  return async () => {
    const all = [...resources];
    const added = await created(all.filter(({ key }) => !keys.has(key)).map(({ resource }) => resource));
    const stored = all.filter(({ key }) => keys.has(key) && !isOfFamily(key, "pulumi"));
    const lacking = await Promise.all(stored.map(({ resource }) => lacksId(resource)));
    const existing = all.filter(({ key }) => keys.has(key) || planned.has(key));
    // Leave out components: a dependency on one includes all its children, even those that Pulumi has skipped.
    const custom: pulumi.Resource[] = [...existing.map(({ resource }) => resource), ...added].filter(
      pulumi.CustomResource.isInstance,
    );
    // The program can't see the children that a provider creates, so the guard depends on their component.
    const remote = existing.filter(
      ({ resource, isRemote }) =>
        isRemote && all.every((each) => each.parent !== resource || custom.includes(each.resource)),
    );
    return {
      resources: [...custom, ...remote.map(({ resource }) => resource)],
      hasSkipped: stored.some(({ key }, index) => lacking[index] && !planned.has(key)),
    };
  };
}

/** Returns false for a component, and for a resource that has failed. */
async function lacksId(resource: pulumi.Resource): Promise<boolean> {
  return pulumi.CustomResource.isInstance(resource) && !(await knownValue(pulumi.recover(resource.id, () => "failed")));
}

/** Returns the resources that have got an ID. */
async function created(resources: pulumi.Resource[]): Promise<pulumi.Resource[]> {
  const withId = new Set<pulumi.Resource>();
  for (const resource of resources.filter(pulumi.CustomResource.isInstance)) {
    resource.id.apply((id) => id && withId.add(resource));
  }
  await whenRegistered(resources);
  await nextTurn();
  return resources.filter((resource) => withId.has(resource));
}
