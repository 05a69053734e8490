/** Supports programs that pass a wrong `image`, `network` or `cluster`, which the components ignored up to 1.5. */
import * as pulumi from "@pulumi/pulumi";

/**
 * Returns the component for such an argument. A program that omits it, or passes something else, still gets the component
 * of its plan, because the guards have only checked that one.
 */
export function componentOfPlan<T extends pulumi.Resource>(
  argument: "image" | "network" | "cluster",
  given: unknown,
  ofPlan: T,
): T {
  if (given !== undefined && given !== ofPlan) {
    void pulumi.log.warn(
      `the argument ${argument} is not the component that the function compose has created from its plan, so Orrery uses that one; pass it instead (docs/pulumi.md#compose-the-four-components)`,
    );
  }
  return ofPlan;
}
