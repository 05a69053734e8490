import type { KubeconfigText } from "../../model/kubeconfig.ts";
import type { ReleasePlace } from "../../operations/addons/helm-records.ts";
import {
  type DeliveryStatus,
  deliveryStatus,
  deliveryStatuses,
} from "../../operations/observed/platform/delivery-status.ts";
import type { Addon, AddonPlan, ClusterFacts, DeliveryName, KubernetesObject, Values } from "../addon.ts";
import type { Handover, HandoverTools } from "./handover.ts";

/**
 * The tool that installs the chart of an add-on: Pulumi, or a delivery engine in the cluster (Argo CD, Flux or
 * Sveltos). The members are listed in the order in which a run uses them; `DeliveryStatus` has the rest. Planning loads
 * every delivery, so none may load the Pulumi SDK.
 */
export interface Delivery extends DeliveryStatus {
  /**
   * Set if the engine's objects are templates for several clusters. `factsOf` then replaces a cluster's facts with
   * placeholders.
   */
  templates?: {
    factsOf(facts: ClusterFacts): ClusterFacts;
    /** Returns the labels of the clusters that get an add-on. @param labels of this cluster */
    selectorOf(addon: Addon, labels: Readonly<Record<string, string>>): Record<string, string>;
  };
  /** True if the engine renders a chart and applies the result, so that Helm has no record of the release. */
  bypassesHelm?: true;
  /**
   * True if the engine finds the clusters of Cluster API and reads their facts itself, so that Orrery need not register
   * them.
   */
  findsClusters?: true;
  /** True if the engine retries a chart until another tool has installed the CRDs that it needs. */
  retriesUnknownKinds?: true;
  /** Kind of the object that makes the engine install a chart. */
  chartKind?: string;
  /** Returns the objects that Pulumi applies to hand charts to the engine, by add-on. @param addons of all deliveries */
  chartObjects?(addons: readonly AddonPlan[], facts: ClusterFacts): [addon: string, EngineObjects][];
  /** Returns the objects that the engine reads from Git alone. @param addons of all deliveries */
  ownedByGit?(addons: readonly AddonPlan[]): KubernetesObject[];
  /**
   * Returns the name and values of a Helm release from the engine's object that holds them; undefined for the objects
   * of other deliveries.
   */
  releaseIn?(object: KubernetesObject): ReleaseInputs | undefined;
  /**
   * Describes how to find the engine in a cluster if another tool has installed it.
   * @default its presence is not checked
   */
  installation?: { title: string; namespace: string; type: string };
  /**
   * Returns whether an object of the engine's add-on is also created by the engine's chart. Such an object is not taken
   * for another tool's.
   */
  isCreatedByEngine?(object: KubernetesObject): boolean;
  /** Runs before Pulumi upgrades the engine's own chart, or installs it over an existing one. */
  beforeEngineUpgrade?(kubeconfig: KubeconfigText, values: unknown): Promise<void>;
  /** Creates the hooks that wait for a chart, and that move it to or from another delivery. */
  handover?(tools: HandoverTools): Handover;
  /**
   * Returns the instruction to pause the engine, which would otherwise revert a manual change immediately.
   * @param object of the kind `chartKind`
   */
  pauseStep?(object: Partial<KubernetesObject>): string;
  /** Returns whether someone has paused the engine for a Helm release that has drifted. */
  isPaused?(release: ReleasePlace): Promise<boolean>;
}

/** Objects that instruct an engine to install the chart of an add-on. */
export interface EngineObjects {
  /** In the order in which they are applied. The engine installs the chart because of the last one. */
  objects: KubernetesObject[];
  /** Condition of the last object once the release is ready, for the annotation `pulumi.com/waitFor`. */
  waitFor?: string;
}

export interface ReleaseInputs {
  name: string;
  /** @default none: the object holds no chart values */
  delivery?: DeliveryName;
  values?: Values;
}

/** Returns all deliveries, beginning with `direct`. */
export function deliveries(): Delivery[] {
  return deliveryStatuses();
}

/** Returns the delivery with this name, or one without optional members if the name is unknown. */
export function deliveryNamed(name: string | undefined): Delivery {
  return deliveryStatus(name);
}

/** Returns whether Pulumi installs the chart of an add-on with this delivery itself. */
export function isByPulumi(delivery: string | undefined): boolean {
  return deliveryNamed(delivery).isByPulumi === true;
}
