import type * as pulumi from "@pulumi/pulumi";
import type { ResourceTransform } from "./transforms.ts";

/** Resource options that Orrery refuses, because they could replace a cluster or leave parts of it behind. */
export type UnsupportedOption = "retainOnDelete" | "deletedWith" | "replaceWith" | "replacementTrigger" | "id" | "urn";

/**
 * Pulumi's resource options for one of the four components. `retainOnDelete`, `deletedWith`, `replaceWith`,
 * `replacementTrigger`, `id` and `urn` are refused. To give a cluster a `parent`, use `Cluster`.
 */
export interface ComposedOptions
  extends Omit<pulumi.ComponentResourceOptions, UnsupportedOption | "parent" | "transforms" | "dependsOn"> {
  /**
   * Refuses to destroy the stack, before anything is deleted. A cluster is only destroyed as a whole, so one component
   * protects all four. You can still remove nodes and add-ons from the stack file.
   * `npx orrery destroy --lab` only warns. To see the refusal in the lab, run
   * `npx orrery exec --lab pulumi destroy -s <stack> --run-program`.
   * @default false, unless the stack file has `protect: true`
   */
  protect?: boolean;
  /**
   * Functions that change the resources of this component, for settings that have no key in the stack file. The preview
   * and the guards see the result, so a node is drained before its VM restarts.
   * @example
   * ```ts
   * new TalosCluster(plan.name, { plan, image, network }, {
   *   transforms: [
   *     ({ type, props }) =>
   *       type === "proxmoxve:index/vmLegacy:VmLegacy" ? { props: { cpu: { ...props.cpu, limit: 2 } } } : undefined,
   *   ],
   * });
   * ```
   */
  transforms?: readonly ResourceTransform[];
  /** Your own resources that must exist first. For `TalosCluster`, the machines wait for them. @default none */
  dependsOn?: pulumi.ComponentResourceOptions["dependsOn"] | readonly pulumi.Resource[];
}
