import { AsyncResource } from "node:async_hooks";
import * as pulumi from "@pulumi/pulumi";
import { refusalHook } from "../hooks/hooks.ts";

interface DeletionGuardArgs {
  /** Returns why the stack must not be destroyed; undefined if it may be. */
  problem: () => Promise<string | undefined>;
  /** Whether Pulumi protects the guard as well. @default false */
  protect?: boolean;
  /** Resources that are deleted after the guard. */
  before: pulumi.Resource[];
}

/**
 * Decides whether its stack can be destroyed. It exists only in the state and depends on all other resources, so the
 * engine deletes it first, and nothing else if that fails.
 * Source: github.com/pulumi/pulumi, v3.259.0: pkg/resource/deploy/deployment_executor.go, `performPostSteps`
 * (dependencies of a resource are not deleted if its own deletion failed); pkg/engine/destroy.go, `newDestroySource` (a
 * destroy that does not run the program is rejected once a resource has such a hook).
 */
export class DeletionGuard extends pulumi.ComponentResource {
  constructor({ problem, protect = false, before }: DeletionGuardArgs) {
    super(
      "orrery:index:DeletionGuard",
      // A fixed name, so that a renamed stack keeps the resource: without its hook, the engine could not delete the old
      // one.
      "deletion-guard",
      {},
      {
        dependsOn: before,
        protect,
        hooks: { beforeDelete: [refusalHook("may-be-destroyed", AsyncResource.bind(problem), "fails")] },
      },
    );
    this.registerOutputs();
  }
}

/**
 * Collects all resources that are registered from now on.
 * @returns a function that filters them by the types and names in a state; returns all of them without a state
 */
export function collectResources(): (state: readonly string[]) => pulumi.Resource[] {
  const resources: { resource: pulumi.Resource; key: string }[] = [];
  pulumi.runtime.registerStackTransformation(({ resource, type, name }) => {
    resources.push({ resource, key: `${type}::${name}` });
    return undefined;
  });
  return (state) => {
    // A URN also contains the types of the parents: `urn:pulumi:luna::orrery::parent$type::name`.
    const keys = new Set(state.map((urn) => urn.split("::").slice(2).join("::").split("$").at(-1)));
    return resources.filter(({ key }) => keys.size === 0 || keys.has(key)).map(({ resource }) => resource);
  };
}
