/** The built-in objects of Kubernetes as its API returns them, with the fields that Orrery reads. */

export interface Metadata {
  name: string;
  namespace?: string;
  uid: string;
  resourceVersion: string;
  creationTimestamp: string;
  deletionTimestamp?: string;
  labels?: Record<string, string>;
  annotations?: Record<string, string>;
  finalizers?: string[];
  ownerReferences?: { apiVersion: string; kind: string; name: string }[];
  /** Only with `--show-managed-fields`. */
  managedFields?: { manager: string; operation: string; subresource?: string }[];
}

/** Any object. These object types use `type`, because an `interface` is not assignable to `KubernetesObject`. */
export type ApiObject = { apiVersion: string; kind: string; metadata: Metadata };

export type NamespacedObject = ApiObject & { metadata: { namespace: string } };

export interface ObjectCondition {
  type: string;
  status: string;
  reason?: string;
  message?: string;
  lastTransitionTime?: string;
}

export interface Requirement {
  key: string;
  operator: string;
  values?: string[];
}

export interface Selector {
  matchLabels?: Record<string, string>;
  matchExpressions?: Requirement[];
}

export interface NodeInfo {
  /** `Talos (v1.14.1)` */
  osImage?: string;
  kubeletVersion?: string;
  bootID?: string;
}

export interface Taint {
  key: string;
  value?: string;
  effect?: string;
}

export type NodeObject = ApiObject & {
  spec?: { unschedulable?: boolean; podCIDRs?: string[]; taints?: Taint[] };
  status?: { addresses?: { type: string; address: string }[]; conditions?: ObjectCondition[]; nodeInfo?: NodeInfo };
};

export interface SecurityContext {
  runAsUser?: number;
  runAsGroup?: number;
  fsGroup?: number;
  supplementalGroups?: number[];
}

interface Container {
  name: string;
  image: string;
  command?: string[];
  args?: string[];
  env?: { name: string; value?: string }[];
  securityContext?: SecurityContext;
  volumeMounts?: { name: string }[];
}

type ContainerState = Partial<
  Record<"waiting" | "terminated", { reason?: string; message?: string; exitCode?: number }>
> & { running?: { startedAt?: string } };

interface ContainerStatus {
  name: string;
  image?: string;
  containerID?: string;
  state?: ContainerState;
  lastState?: ContainerState;
  user?: { linux?: { uid: number; gid: number } };
}

interface PodSpec {
  dnsPolicy?: string;
  hostNetwork?: boolean;
  nodeName?: string;
  nodeSelector?: Record<string, string>;
  tolerations?: (Partial<Taint> & { operator?: string; tolerationSeconds?: number })[];
  securityContext?: SecurityContext;
  initContainers?: Container[];
  containers: Container[];
  volumes?: { name: string; persistentVolumeClaim?: { claimName: string }; ephemeral?: object }[];
}

export type PodObject = NamespacedObject & {
  spec: PodSpec;
  status?: {
    phase?: string;
    conditions?: ObjectCondition[];
    initContainerStatuses?: ContainerStatus[];
    containerStatuses?: ContainerStatus[];
  };
};

/** A Deployment, a StatefulSet or a DaemonSet. */
export type WorkloadObject = NamespacedObject & {
  spec: { replicas?: number; template: { spec: PodSpec } };
  status?: {
    replicas?: number;
    readyReplicas?: number;
    desiredNumberScheduled?: number;
    currentNumberScheduled?: number;
  };
};

export type JobObject = NamespacedObject & {
  spec: { template: { metadata?: { annotations?: Record<string, string> }; spec: PodSpec } };
  status?: { conditions?: ObjectCondition[] };
};

export type CronJobObject = NamespacedObject & { spec: { jobTemplate: Pick<JobObject, "spec"> } };

export type BudgetObject = NamespacedObject & {
  spec?: { selector?: Selector };
  status?: { disruptionsAllowed?: number; currentHealthy?: number; expectedPods?: number };
};

export type ServiceObject = NamespacedObject & {
  spec?: {
    type?: string;
    clusterIP?: string;
    clusterIPs?: string[];
    externalIPs?: string[];
    selector?: Record<string, string>;
  };
  status?: { loadBalancer?: { ingress?: { ip?: string }[] } };
};

/** A ConfigMap or a Secret. */
export type DataObject = NamespacedObject & { data?: Record<string, string> };

export type ClaimObject = NamespacedObject & {
  spec: {
    accessModes?: string[];
    resources?: { requests?: { storage?: string } };
    storageClassName?: string;
    volumeMode?: string;
    volumeName?: string;
    dataSource?: object;
    dataSourceRef?: { kind: string; name: string };
  };
  status?: { phase?: string; capacity?: { storage?: string } };
};

export type AttachmentObject = ApiObject & {
  spec: { attacher: string; nodeName: string; source: { persistentVolumeName?: string } };
};

export type VolumeObject = ApiObject & {
  spec: {
    storageClassName?: string;
    persistentVolumeReclaimPolicy?: string;
    csi?: { driver: string; volumeHandle?: string; fsType?: string; volumeAttributes?: Record<string, string> };
    local?: { path: string };
    hostPath?: { path: string; type?: string };
    nfs?: { server: string };
    claimRef?: { name: string; namespace: string };
    nodeAffinity?: {
      required?: { nodeSelectorTerms?: { matchExpressions?: Requirement[]; matchFields?: Requirement[] }[] };
    };
  };
  status?: { phase?: string };
};
