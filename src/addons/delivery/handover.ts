/**
 * Types of the hooks that Argo CD, Flux and Sveltos add to `delivery-hooks.ts`, to move a chart between deliveries
 * (Pulumi or one of these engines). Never rename a hook, because Pulumi's state refers to it by name.
 */
import type * as pulumi from "@pulumi/pulumi";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import type { AddonPlan } from "../addon.ts";

type Hook = pulumi.ResourceHook;
type Step = (addon: string, kubeconfig: KubeconfigText) => Promise<void>;

export interface HandoverTools {
  cluster: string;
  /** Returns the plan of an add-on; undefined if it is disabled. */
  planOf(addon: string): AddonPlan | undefined;
  /** Returns whether the state has a resource. */
  isDeployed(resource: string): boolean;
  /** Creates the hook `<cluster>-<what>`, which does nothing while the whole cluster is deleted. */
  hook(what: string, work: (args: pulumi.ResourceHookArgs, kubeconfig: KubeconfigText) => Promise<void>): Hook;
  report(text: string): void;
  /** Hooks that refuse new values that would lose data. */
  keepsData: Hook[];
  /** Deletes the storage classes that new values change, because Kubernetes can't update them. */
  newClasses: Hook;
  /** Leaves a Helm release that the engine no longer manages to the add-on's new delivery. */
  passOn(release: { name: string; namespace: string; kubeconfig: KubeconfigText }): Promise<void>;
}

/**
 * An engine's hooks for moving a chart to or from it. The new delivery adopts the chart's objects first, and Pulumi
 * then deletes the old delivery's resource.
 */
export interface Handover {
  /** Runs before any other delivery installs a chart. */
  beforeOthers?: Hook;
  /** Stops the engine before Pulumi replaces Helm's records of a release that the engine may have installed. */
  giveUp?: Step;
  /** Hooks of the object that makes the engine install a chart. `deliveryHooks` adds the common hooks to them. */
  chart: Partial<Record<"afterCreate" | "beforeUpdate" | "afterUpdate" | "beforeDelete", Hook[]>>;
  /** Runs before Pulumi deletes its Helm release of an add-on that has moved to the engine. */
  beforeReceiving?: Step;
  /**
   * Runs after Pulumi has deleted that Helm release. For an engine that bypasses Helm, it also runs when another engine
   * hands over a Helm release.
   */
  afterReceiving?: Step;
  /** Returns the hook that runs before Pulumi creates or updates one of the engine's own objects. */
  beforeApplying?(resource: string): Hook | undefined;
}
