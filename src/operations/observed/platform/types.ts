/** Types for the expected add-ons of a cluster, its observed objects, and the result of comparing both. */

import type { ObjectCondition, Selector } from "../../clients/objects.ts";

export interface ObjectName {
  apiVersion: string;
  kind: string;
  metadata: { name: string; namespace?: string };
}

/** The report of Argo CD, Flux or Sveltos on its installation of an add-on. */
export interface Progress {
  state: "delivered" | "pending" | "failed";
  /** Why it is not delivered, in the words of its controller if possible. */
  reason?: string | undefined;
}

export interface ExpectedAddon {
  name: string;
  delivery: string;
  namespace?: string;
  /** Its Helm chart; absent if the add-on only consists of plain manifests. */
  chart?: { name?: string; version: string };
  /** Version in the stack file, which Git can deliver before the next `up`. @default that of `chart` */
  plannedVersion?: string;
  /** Objects that must exist. */
  objects: ObjectName[];
  /** Workloads that its Helm release has created, which must exist too. @default unknown */
  rendered?: ObjectName[];
  /** Objects that belong to it if they exist. */
  optional?: ObjectName[];
  /** Usual workloads of its chart, the main one first. Values can rename or disable some, but not all. */
  workloads?: ObjectName[];
  /** Whether only Git manages it. */
  fromGit?: boolean;
  /** Whether it is the CNI or the cluster DNS, without which most other pods fail. */
  isBase?: boolean;
  /** Whether Orrery itself defines its objects, so that each of their Deployments needs a pod. */
  isBuiltIn?: boolean;
  /** Only for a downstream cluster: the report of the management cluster's tool that installs the add-on. */
  progress?: Progress | { state: "unknown"; reason: string };
}

export interface ExpectedPlatform {
  /** In the order of their installation. */
  addons: ExpectedAddon[];
  /** Nodes that are off on purpose. @default none */
  absentNodes?: string[];
  /** Name of a downstream cluster, with which the names of its Applications begin. */
  downstream?: string;
  /** Whether the add-ons are being installed. Objects can then be missing, and applications are not examined. */
  isInstalling?: boolean;
  /** Whether the static pods of the control plane and Talos' own DNS server count. @default false */
  withControlPlane?: boolean;
  /**
   * Whether to also check the status of Helm releases, and the APIServices, routes and storage objects that charts
   * create. Unless `isInstalling` is set, that includes Certificates and synced Secrets. @default false
   */
  withCharts?: boolean;
  /**
   * Whether to check only that the objects are applied, as after a Git push, which must not wait for a certificate or a
   * gateway's address. @default false
   */
  isDelivery?: boolean;
  /**
   * Whether `kubectl` caches complete lists for other checks, so that paging would only add requests. @default false
   */
  hasSharedLists?: boolean;
}

/** An object of any kind, with the fields that decide its readiness. */
export interface SeenObject extends ObjectName {
  metadata: ObjectName["metadata"] & {
    uid?: string;
    generation?: number;
    creationTimestamp?: string;
    deletionTimestamp?: string;
    finalizers?: string[];
    labels?: Record<string, string>;
    annotations?: Record<string, string>;
    ownerReferences?: { kind: string; name: string }[];
  };
  spec?: {
    replicas?: number;
    selector?: Selector;
    suspend?: boolean;
    type?: string;
    updateStrategy?: { type?: string; rollingUpdate?: { partition?: number } };
    template?: { spec?: { priorityClassName?: string } };
  };
  status?: {
    observedGeneration?: number;
    conditions?: ObjectCondition[];
    phase?: string;
    replicas?: number;
    readyReplicas?: number;
    updatedReplicas?: number;
    desiredNumberScheduled?: number;
    updatedNumberScheduled?: number;
    numberReady?: number;
    lastSuccessfulTime?: string;
    loadBalancer?: { ingress?: object[] };
  };
}

type ContainerSpec = { env?: { name: string; value?: string }[] };
type ContainerState = { reason?: string; message?: string; exitCode?: number };

export interface SeenContainer {
  name: string;
  ready?: boolean;
  state?: { waiting?: ContainerState; terminated?: ContainerState };
  lastState?: { terminated?: ContainerState };
}

export interface SeenPod {
  metadata: SeenObject["metadata"];
  spec: {
    nodeName?: string;
    hostNetwork?: boolean;
    initContainers?: ContainerSpec[];
    containers?: ContainerSpec[];
    volumes?: { persistentVolumeClaim?: { claimName: string } }[];
  };
  status?: {
    phase?: string;
    reason?: string;
    message?: string;
    conditions?: ObjectCondition[];
    initContainerStatuses?: SeenContainer[];
    containerStatuses?: SeenContainer[];
  };
}

export interface SeenEvent {
  type?: string;
  reason?: string;
  message?: string;
}

/** Pods, events and logs of an object that is not ready. */
export interface Evidence {
  /** The pod that most likely shows the cause. */
  pod?: SeenPod;
  /** The node of each pod that is not ready; empty text for a pod without one. */
  nodes?: string[];
  /** A claim of that pod that has no volume. */
  claim?: SeenObject;
  /** Events of the claim, or else of the pod, or else of the object. The newest is first. */
  events?: SeenEvent[];
  /** Last lines of a crashed container. */
  log?: string;
  /** Why the rest could not be read. */
  failure?: string;
}

/** The objects of several types, of which some can be unreadable. */
export interface Listed {
  objects: SeenObject[];
  /** Error of each type that could not be listed. */
  failures: Map<string, string>;
}

export interface SeenPlatform {
  objects: SeenObject[];
  /** Evidence for each examined object, by `<Kind> <namespace>/<name>`. */
  evidence: Record<string, Evidence>;
  /** Names of the deployed Helm releases. Only read if a chart has no workload. */
  releases?: string[];
  /** Status of each Helm release whose last revision is not deployed, by `<namespace>/<name>`. */
  unfinished?: Map<string, string>;
  /** Why custom resources could not be listed, by their type. */
  customFailures: Listed["failures"];
  /** Requests, Orders and Challenges of Certificates. Only read if one of them has a problem. */
  issuance?: Listed;
  /** Whether the Service for DNS exists, but no workload for it. */
  hasLostDns?: boolean;
  nowMs: number;
}

/** Key of a field of {@link Cause}. It is a symbol, so that `--json` omits the field. */
export const onDownNode: unique symbol = Symbol("onDownNode");

export interface Cause {
  /** `Deployment cert-manager/cert-manager` */
  object: string;
  /** In the words of the system, on one line. */
  reason: string;
  next: string;
  /** `pending` may resolve without any action by the user. */
  state: "failed" | "pending" | "unknown";
  /** Add-ons that have this cause. Empty for nodes and applications. */
  addons: string[];
  /** Its downstream cluster, in a list for several clusters. */
  cluster?: string;
  /** Further objects with the same reason. @default none */
  others?: string[];
  /** Last lines of a crashed container. @default none */
  log?: string[];
  /** Whether the reason is that the node of its pod is not ready. @default false */
  [onDownNode]?: boolean;
}

export interface AddonState {
  name: string;
  state: "ready" | Cause["state"];
  /** Version of the chart, if the cluster shows it. */
  version?: string;
  /** Why it is not ready, even if that follows from another cause. */
  reason?: string;
}

/** The health of a cluster's add-ons, as `--json` prints it. */
export interface PlatformHealth {
  state: "healthy" | "degraded" | "unknown";
  addons: AddonState[];
  /** Root causes, without their consequences. Empty only if the platform is healthy. */
  causes: Cause[];
  /** Problems of the user's applications, which do not affect the state. */
  applications: Cause[];
}
