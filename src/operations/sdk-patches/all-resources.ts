/**
 * Pulumi has no public list of the resources that a program has constructed, so this file walks the private
 * `__childResources`.
 * Delete this file when the SDK lists these resources, and marks the components that a provider implements.
 */
import * as pulumi from "@pulumi/pulumi";

interface Known {
  __pulumiType: string;
  __name: string;
  __remote?: boolean;
  __childResources?: Set<Known>;
}

interface Constructed {
  type: string;
  name: string;
  /** Whether a provider registers its children, which the program does not see. */
  isRemote: boolean;
}

/** Returns the resources of the whole program. A transformation misses those that were constructed before it. */
export function allResources(): Constructed[] {
  const below = (parent?: Known): Constructed[] =>
    [...(parent?.__childResources ?? [])].flatMap((child) => [
      { type: child.__pulumiType, name: child.__name, isRemote: child.__remote === true },
      ...below(child),
    ]);
  return below(pulumi.runtime.getStackResource() as unknown as Known | undefined);
}
