import type { Delivery } from "../addons/delivery/delivery.ts";
import type { DeliveryGuards } from "../addons/delivery/delivery-hooks.ts";
import type { AddonAdditions } from "../addons/plan/addon-additions.ts";
import type { CommandLines } from "../cli/dispatch/command-lines.ts";
import type { Status } from "../cli/run/status/feature-status.ts";
import type { GuardedObjects } from "../program/guards/guarded-objects.ts";

/**
 * The default export of `feature.ts` in a feature's directory, which shows what the feature adds to a run. Each key loads
 * one part. The entry file itself only imports types, because every command loads it.
 */
export interface Feature {
  /** Its commands. They are in the entry file itself, because `--help` lists them. */
  commands?: () => CommandLines[];
  /** What it reads and reports about a cluster, in `status`, after `up`, and in `drift`, `report` and `support`. */
  status?: () => Status;
  /** What it adds to the objects of every add-on. */
  addonAdditions?: () => AddonAdditions;
  /** Its engines, which can install add-ons in place of Pulumi. */
  deliveries?: () => Delivery[];
  /** Hooks for the add-ons of all deliveries. Unlike the deliveries, they can load the Pulumi SDK. */
  deliveryGuards?: () => DeliveryGuards;
  /** Its Kubernetes objects, for the guards of owners and of references. */
  guardedObjects?: () => GuardedObjects;
}
