/**
 * Pulumi has no public way to ask whether a program has `transforms`, so this file searches the SDK's private
 * callbacks.
 * Delete this file when the SDK reports them, or gives a program the inputs of a resource after its transforms.
 */
import type * as pulumi from "@pulumi/pulumi";
import { currentRun } from "./run-store.ts";

const ownTransforms = new WeakSet<pulumi.ResourceTransform>();
const ownCallbacks = new WeakSet<object>();
const watched = new WeakSet<object>();

/**
 * Marks a transform that changes no inputs, so that {@link hasEngineTransforms} ignores it. The run must already have a
 * hook, so that the SDK's callback server exists. When the SDK registers the transform, it synchronously adds a wrapper
 * to its callbacks, which this function remembers.
 */
export function ownTransform(transform: pulumi.ResourceTransform): pulumi.ResourceTransform {
  ownTransforms.add(transform);
  const server = currentRun().callbacks;
  const register = server?.registerTransform?.bind(server);
  if (!server || !register || watched.has(server)) return transform;
  watched.add(server);
  server.registerTransform = (each) => {
    const earlier = server._callbacks?.size;
    const registration = register(each);
    const added = ownTransforms.has(each) ? [...(server._callbacks?.values() ?? [])].slice(earlier) : [];
    for (const callback of added) ownCallbacks.add(callback);
    return registration;
  };
  return transform;
}

/**
 * Returns whether the program has registered one of Pulumi's own `transforms`. The engine applies them, so the program
 * does not know the final inputs of its resources. The SDK stores a wrapper for each among its callbacks, which is
 * recognized here by the text of its error message.
 */
export function hasEngineTransforms(): boolean {
  const callbacks = currentRun().callbacks?._callbacks?.values() ?? [];
  return [...callbacks].some(
    (callback) => !ownCallbacks.has(callback) && String(callback).includes("transform failed"),
  );
}
