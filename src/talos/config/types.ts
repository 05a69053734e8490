/** Types for the parts of Talos' machine configuration that this program sets. */
import type { ClusterConfig, SharedConfig } from "../../config/index.ts";
import type { AddressPlan, ClusterFacts, MachineRequirement } from "../../model/facts.ts";
import type { MaybeObserved } from "../../model/observed.ts";

/** A patch of the main document, which is merged into the generated configuration. */
export interface MachinePatch {
  machine?: {
    certSANs?: string[];
    features?: {
      kubePrism?: { enabled: boolean; port: number };
      hostDNS?: { enabled: boolean; forwardKubeDNSToHost: boolean };
      kubernetesTalosAPIAccess?: { enabled: boolean; allowedRoles: string[]; allowedKubernetesNamespaces: string[] };
    };
    files?: { path: string; op: "create" | "append" | "overwrite"; permissions: number; content: string }[];
    install?: {
      image?: string;
      disk?: string | { $patch: "delete" };
      diskSelector?: Record<string, string>;
      wipe?: boolean;
    };
    kubelet?: {
      extraArgs?: Record<string, string>;
      extraConfig?: Record<string, unknown>;
      nodeIP?: { validSubnets: string[] };
    };
    network?: {
      hostname?: string;
      interfaces?: NetworkInterface[];
      nameservers?: string[];
      searchDomains?: string[];
      disableSearchDomain?: boolean;
    };
    nodeAnnotations?: Record<string, string>;
    nodeLabels?: Record<string, string | { $patch: "delete" }>;
    nodeTaints?: Record<string, string>;
    registries?: {
      mirrors?: Record<string, { endpoints: string[]; overridePath?: boolean }>;
      config?: Record<string, { auth: { username?: string; password?: string } }>;
    };
    sysctls?: Record<string, string>;
    time?: { servers?: string[]; bootTimeout?: string };
  };
  cluster?: {
    allowSchedulingOnControlPlanes?: boolean;
    apiServer?: {
      certSANs?: string[];
      extraArgs?: Record<string, string>;
      auditPolicy?: Record<string, unknown>;
    };
    controllerManager?: { extraArgs: Record<string, string> };
    scheduler?: { extraArgs: Record<string, string> };
    etcd?: { advertisedSubnets?: string[]; extraArgs?: Record<string, string> };
    network?: {
      cni?: { name: "none" };
      podSubnets?: string[];
      serviceSubnets?: string[];
    };
    proxy?: { disabled: boolean };
    externalCloudProvider?: { enabled?: boolean; manifests?: string[] };
  };
}

export type MachineSection = NonNullable<MachinePatch["machine"]>;

/** An interface by name or selector, with static addresses. */
export interface NetworkInterface {
  interface?: string;
  deviceSelector?: { hardwareAddr?: string; physical?: boolean };
  addresses?: string[];
  routes?: { network: string; gateway: string; metric?: number }[];
  mtu?: number;
  dhcp?: boolean;
  vip?: { ip: string };
  bond?: {
    mode: string;
    miimon: number;
    interfaces?: string[];
    deviceSelectors?: { permanentAddr: string }[];
  };
  vlans?: (Omit<NetworkInterface, "interface" | "deviceSelector" | "bond" | "vlans"> & { vlanId: number })[];
}

/** A separate document of the machine configuration. */
export type ConfigDocument = { apiVersion: "v1alpha1"; kind: string } & Record<string, unknown>;

/** A patch of a generated configuration. Those of the stack file can have any shape. */
export type Patch = MachinePatch | ConfigDocument | Record<string, unknown>;

export interface PatchContext {
  facts: ClusterFacts;
  config: ClusterConfig;
  shared: SharedConfig;
  requirements: readonly MachineRequirement[];
  /** Cluster in the state of the stack. @default none */
  deployed?: MaybeObserved;
  /**
   * This flag and the next three reproduce the patches of earlier Orrery versions, so that deployed nodes do not
   * change. With this one, VMs install to `/dev/sda`, nameservers keep their order, and lists keep harmless duplicates.
   * @default false
   */
  isFirstForm?: boolean;
  /** Whether links accept router advertisements, and etcd can use automatic addresses. @default false */
  acceptsAdvertisements?: boolean;
  /** Whether a boot waits for an NTP server without a limit. @default false */
  waitsForTime?: boolean;
  /** Whether volumes with `maxSizeGiB` keep their first size. @default false */
  hasFixedVolumes?: boolean;
}

export type PatchForm = Pick<
  PatchContext,
  "isFirstForm" | "acceptsAdvertisements" | "waitsForTime" | "hasFixedVolumes"
>;

/** Facts for the configuration of a BGP daemon. */
export interface SpeakerFacts {
  nodeName: string;
  asn: number;
  /** In IPv4 notation, which BGP requires even in a network without IPv4. */
  routerId: string;
  interface: string;
  bgp: NonNullable<AddressPlan["bgp"]>;
  loopbacks: string[];
  /** Ranges that the node can announce for Cilium: load balancers and pods. */
  announcedRanges: string[];
  /** Source address of Cilium's connections on the same node: the loopback address of the primary family. */
  ciliumAddress: string;
}
