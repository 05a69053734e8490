/**
 * Options that a resource copies from its parent when it is constructed.
 * Pulumi has no public way to read them, and a stack transformation does not reach the children of a component that
 * was constructed before it.
 * Delete this file when a resource exposes `protect`, and stack transformations apply to all resources that are
 * constructed after them.
 */
import * as pulumi from "@pulumi/pulumi";

interface Inherited {
  __transformations?: pulumi.ResourceTransformation[];
  __protect?: boolean;
}

/**
 * Applies the stack transformations that were registered after a component to its future children. Otherwise, they
 * would lack the hooks that guard a cluster, and the deletion guard (the component that must be deleted first) would
 * not depend on them.
 */
export function inheritLateTransformations(component: pulumi.Resource): void {
  const own = component as Inherited;
  const stack = (pulumi.runtime.getStackResource() ?? {}) as Inherited;
  own.__transformations = [...new Set([...(own.__transformations ?? []), ...(stack.__transformations ?? [])])];
}

/** Returns whether a resource has the option `protect`, or inherits it. */
export function isProtected(resource: pulumi.Resource): boolean {
  return (resource as Inherited).__protect === true;
}
