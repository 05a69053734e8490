/**
 * Pulumi has no public way to ask whether a program has `transforms`, so this file searches the SDK's private
 * callbacks.
 * Delete this file when the SDK reports them, or gives a program the inputs of a resource after its transforms.
 */
import { currentRun } from "./run-store.ts";

/**
 * Returns whether the program has registered one of Pulumi's own `transforms`. The engine applies them, so the program
 * does not know the final inputs of its resources. The SDK only keeps a wrapper of each, among the hooks.
 */
export function hasEngineTransforms(): boolean {
  const callbacks = currentRun().callbacks?._callbacks?.values() ?? [];
  return [...callbacks].some((callback) => String(callback).includes("transform failed"));
}
