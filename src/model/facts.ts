/**
 * Plain values that stacks pass from one component to the next. All of them are known before Pulumi registers the first
 * resource, so that a preview shows names, counts and addresses. A "release" here is a named set of Talos and
 * Kubernetes versions that the stack `shared` publishes, and "defaults" are a numbered set of chart and image versions.
 */

import type { Defaults } from "../config/defaults.ts";
import type { BgpConfig, MetalNode, NodeSettings, Release } from "../config/index.ts";
import type { AddonRecords } from "./addon-records.ts";
import type { DeployedCanaries } from "./canaries.ts";
import type { NodeImage } from "./node-image.ts";
import type { StoredResources } from "./stored-resources.ts";
import type { VmRecords } from "./vm-record.ts";

export type Family = "ipv6" | "ipv4";

/** IP range of a link, with its gateway. */
export interface Subnet {
  family: Family;
  /** In CIDR notation, such as `fd00:101::/64`. */
  cidr: string;
  gateway: string;
}

/** Addresses, numbers and names of a cluster. In lists of ranges, the primary family is first. */
export interface AddressPlan {
  clusterId: number;
  clusterName: string;
  mode: "sdn" | "vlan" | "external";
  nodeSubnets: Subnet[];
  /** Subnets behind a router, for bare-metal workers. @default none */
  otherSubnets?: Subnet[];
  /** Address of the Kubernetes API: a virtual IP, or the address of the only control plane node. */
  vip: string;
  /** True if there is no virtual IP, so that `vip` is the first control plane node's address. @default false */
  hasNoVip?: boolean;
  /** `https://[fd00:101::10]:6443` */
  endpoint: string;
  /** Other addresses that stay unused and are in the certificates, such as `10.101.0.10`. */
  reservedAddresses: string[];
  podSubnets: string[];
  serviceSubnets: string[];
  /** Addresses of the cluster's DNS service: number 10 of each service range. */
  dnsServiceAddresses: string[];
  /** In CIDR notation, or as `first-last`. */
  loadBalancerRanges: string[];
  /** The real ranges, if `loadBalancerRanges` has a placeholder for a Sveltos template. @default it has none */
  ownLoadBalancerRanges?: string[];
  /** Empty in mode `external`. */
  loopbackRanges: string[];
  /** Bridge for the VMs: the name of the VNet in mode `sdn`. */
  bridge: string;
  /** Other names of the bridge, by host. @default none */
  hostBridges?: Record<string, string>;
  /** 802.1Q tag on the bridge; undefined in mode `sdn` and on untagged networks. */
  vlanId?: number;
  mtu: number;
  /** Only in mode `sdn`. */
  sdn?: {
    vnet: string;
    vni: number;
    /** Whether exit nodes use source NAT for outgoing traffic, or the only family with it. @default false */
    snat?: boolean | Family;
  };
  /** Absent in mode `external`, and if the release has no BGP speaker. */
  bgp?: BgpConfig & { ciliumAsn: number };
  maxNodes: number;
  /** Global /64 ranges of the cluster, from the shared prefixes. */
  globalSubnets: string[];
}

export interface NodePlan {
  /** Name in Kubernetes: `solcp01` */
  name: string;
  /** Host name with a domain. @default its name */
  hostName?: string;
  role: "controlplane" | "worker";
  /** Name of the pool; `cp` for control planes. */
  pool: string;
  suffix: number;
  /** Key of a VM in `overrides`, if the VM has its own name. @default its name */
  derivedName?: string;
  /**
   * True if the setting `kept` lists the node, which then gets none of Orrery's own machine settings. @default false
   */
  isKept?: true;
  /** Source of the key of its disks. @default they are not encrypted */
  diskEncryption?: "nodeID" | "tpm";
  /** True while its machine waits for repair. @default false */
  isOffline?: true;
  /** Addresses without prefix length, primary family first. */
  addresses: string[];
  /** The same with prefix length: `fd00:101::11/64`. */
  interfaceAddresses: string[];
  /** Loopback addresses, announced by BGP; empty without BGP. */
  loopbacks: string[];
  asn?: number;
  /** MAC address in lower case; absent for bare-metal machines without a configured one. */
  macAddress?: string;
  vm?: VmPlan;
  /** Set for bare metal. */
  metal?: MetalLink & {
    /** Address for the first configuration, while Talos is in maintenance mode. */
    maintenanceAddress: string;
    /** Stack whose Tinkerbell boots the machine over the network while no Talos is installed. @default none */
    netboot?: string;
    installDisk: string | Record<string, string>;
    extensions: string[];
    /** False if the node does not use the release's extensions. @default true */
    releaseExtensions?: false;
  };
  /** Other settings, merged from pool, role and node. */
  settings: NodeSettings;
  gpu?: { mapping: string; primary: boolean };
  /** System that the node runs. @default that of the release, with the extensions of a bare-metal machine */
  image?: NodeImage;
}

/** Link of a bare-metal machine that has the node's addresses. */
export interface MetalLink {
  /** Name of the port or bond, if configured. */
  interface?: string;
  bond?: MetalNode["bond"];
  /** Whether a patch defines `interface` as a bond, a bridge or a VLAN. @default false */
  isVirtual?: true;
  /** Tag of a VLAN on the port or bond. @default untagged */
  vlanId?: number;
  /** Whether the IPv4 address is leased. @default false */
  dhcp?: true;
}

export interface VmPlan {
  vmId: number;
  host: string;
  cores: number;
  memoryMiB: number;
  cpuType: string;
  /** True if another tool has created the VM, which keeps its hardware. @default false */
  isImported?: boolean;
  /** System disk first. */
  disks: { interface: string; sizeGiB: number; storage: string }[];
}

/** Boot image of a release, published by the shared stack. */
export interface PublishedImage {
  /** SHA-256 of the Image Factory schematic, which identifies the image's content. */
  schematic: string;
  /** Installer image for `machine.install.image`; with a digest if an Image Factory has built it. */
  installer: string;
  /**
   * Installer of downstream clusters, with a digest. Undefined if `installer` was first published without this field,
   * because a new reference would replace the downstream machines.
   */
  downstreamInstaller?: string;
  /** File ID by host: `resources:iso/talos-v1.11.5-<schematic>-nocloud-amd64.iso`. */
  fileIds: Record<string, string>;
  /** Installers of bare-metal machines by node name; only in the outputs of cluster stacks. */
  metalInstallers?: Record<string, string>;
  /** Like `metalInstallers`, for VMs whose extensions differ from the release's. */
  vmInstallers?: Record<string, string>;
}

/** Outputs of the stack `shared` for cluster stacks. */
export interface SharedFacts {
  releases: Record<string, Release>;
  images: Record<string, PublishedImage>;
  /** Absent if no SDN zone is configured. */
  sdn?: { zone: string; mtu: number };
  /** Defaults of a new cluster whose release has no setting `defaults`. @default the oldest */
  defaults?: Defaults;
}

export const defaultDnsDomain = "cluster.local";

/** A release in which `cilium` is the version of one cluster, which can override that of the release. */
export interface ClusterRelease extends Release {
  /** Cilium version before that override. @default `cilium` */
  ciliumOfRelease?: string;
}

/** Facts about a cluster for its add-ons. */
export interface ClusterFacts {
  name: string;
  /** Distinguishes it from a cluster with the same name in another site. @default none */
  siteId?: string;
  domain?: string;
  /** DNS domain of services and pods. @default cluster.local */
  dnsDomain?: string;
  purpose: string;
  owner: string;
  contacts: string[];
  labels: Record<string, string>;
  releaseName: string;
  release: ClusterRelease;
  /** Versions of charts in the cluster's stack file, by add-on. @default none */
  charts?: Readonly<Record<string, string>>;
  /**
   * Deployed chart versions that stay while their upgrade is postponed, by add-on, or by `<downstream
   * cluster>/<add-on>`. @default none
   */
  heldCharts?: Readonly<Record<string, string>>;
  /** Defaults that apply if the release has no setting `defaults`. Read them with `defaultsOf`. @default the oldest */
  defaults?: Defaults;
  /** Deployed versions of a cluster from before versioned defaults, with keys as in `heldCharts`. @default none */
  earlierVersions?: { charts: Readonly<Record<string, string>>; images: Readonly<Record<string, string>> };
  /** The oldest version of Kubernetes in the releases of its downstream clusters. @default it has none */
  downstreamKubernetes?: string;
  /**
   * Talos version whose format the machine configurations have: the cluster's first version. Talos accepts older
   * formats, and another format would reboot each node a second time after an upgrade. @default the release's
   */
  configurationVersion?: string;
  addresses: AddressPlan;
  nodes: NodePlan[];
  /** Names of the Proxmox hosts and their storages. */
  hosts: string[];
  /** True if Cluster API creates the machines, with generated names: `media-workers-x7k2p-9fj4d`. @default false */
  clusterApi?: true;
  /** True if the autoscaler adds and deletes workers. @default false */
  hasAutoscaler?: true;
  /** True if ordinary pods also run on control planes. @default false */
  podsOnControlPlanes?: true;
  /** OpenID Connect issuer that the API server accepts. @default none */
  oidcIssuer?: string;
  /** Issuer of service account tokens, if the endpoint has ever changed. @default the endpoint */
  tokenIssuer?: string;
}

/** Storages of the volumes of a VM that are not among its disks. */
export type SmallVolumes = Partial<Record<"efiDisk" | "tpmState" | "cloudInit", string>>;

/** A node in the stack's state. */
export interface DeployedNode {
  /** Absent for bare metal. */
  vmId?: number;
  /** Role since the last successful `up`. @default unknown */
  role?: NodePlan["role"];
  /** Whether the node was a bare-metal machine at the last successful `up`. */
  isMetal?: boolean;
  /** Host of the VM. */
  host?: string;
  /** Host at the last successful `up`, if a refresh has stored another one since. */
  plannedHost?: string;
  /** VM at the last successful `up`, if it has left the state since. */
  formerVm?: { vmId: number; host: string };
  /** Name of the VM, if it is not that of the node yet. */
  vmName?: string;
  /** Whether it is offline since the last `up` that has started. @default false */
  isOffline?: true;
  /** Whether it was offline at the last successful `up`. @default false */
  wasOffline?: true;
  /** Whether the VM is off. */
  isOff?: boolean;
  /** Whether the node has left the cluster, and its VM gets an empty system disk before it starts. */
  isEmptied?: boolean;
  hasAgent?: boolean;
  /** Settings of its resource for high availability, as text. @default it has none */
  haSettings?: string;
  disks?: VmPlan["disks"];
  /**
   * The VM's disks with the storage and size that Orrery last gave them. They can have been moved or enlarged by hand
   * since. @default unknown
   */
  formerDisks?: VmPlan["disks"];
  /** Disks in the VM's state that Orrery might not have created. The stack file can list them. @default none */
  unprovenDisks?: VmPlan["disks"];
  /** Whether the deletion of the VM keeps the volumes that have its ID, but are not its disks. @default false */
  keepsUnreferenced?: true;
  /** Interfaces in the provider's list of disks, with empty text for an empty entry. @default scsi0, scsi1, and so on */
  diskOrder?: string[];
  smallVolumes?: SmallVolumes;
  /** The VM's cloud-init drive. @default it is not a file */
  cloudInitFile?: { storage: string; format: string };
  /** Interface at which the state has a pod's volume in place of the VM's own missing disk. @default none */
  takenDisk?: string;
  /** Lists of devices in which the provider has read an empty entry. @default none */
  gaps?: ("disks" | "networkDevices")[];
  /** Absent if the configuration of the VM names none. */
  scsiHardware?: string;
  /** Empty if the configuration of the VM names none. */
  osType?: string;
  /** Mappings of PCI devices whose firmware the VM does not see. */
  withoutFirmware?: string[];
  /** Mappings of all PCI devices of the VM. */
  pciMappings?: string[];
  /** MAC address of the VM's first network device, in lower case. */
  macAddress?: string;
  /** Address to which the node's last configuration was sent. @default the node's address */
  configuredAt?: string;
  /** Address of bare metal in maintenance mode, since the last `up` that has started. @default the node's address */
  maintenanceAddress?: string;
  /** MAC address of a machine that Tinkerbell boots, since the last `up` that has started. */
  netbootMac?: string;
  /** Host name with a domain, since the last `up` that has started. @default none */
  hostName?: string;
  /** DNS domain of its cluster, since the last `up` that has started. @default cluster.local */
  dnsDomain?: string;
  /** Image since the last `up` that has started. @default unknown */
  image?: NodeImage;
  /** Cluster ID and suffix (the node's number) since the last `up` that has started. @default those in the VM ID */
  number?: { clusterId: number; suffix: number };
  /** Network of the VM's first network device. */
  network?: Pick<AddressPlan, "bridge" | "vlanId">;
  /** IPv4 gateway of the VM's cloud-init drive. */
  bootGateway?: string;
  /** Addresses of the VM's cloud-init drive. @default unknown */
  bootAddresses?: string[];
  /** New address to which the last `up` has started to move the node. @default none */
  nextAddress?: string;
  /**
   * Whether the node's configuration may omit the NTP server if the stack file names none. Older nodes keep Talos'
   * default server written out. @default only if the node has no configuration yet
   */
  allowsDefaultTime?: true;
  /** Whether an `up` has started to enlarge a disk while the node had a volume with `maxSizeGiB`. @default false */
  growsVolumes?: true;
  /** Its own partitions for etcd, containerd, the kubelet or the logs that were created with `diskEncryption`. @default none */
  encryptedPartitions?: string[];
  /** Digests of the non-secret values in the node's patches at the last `up`. @default none are known */
  publicValues?: string;
  /**
   * Version of Orrery's own patches on the node (see `RecordedForm`), as stored by the last `up` that began to change
   * it. @default the form must be guessed
   */
  patchForm?: FormRecord;
  /** SHA-256 of the machine configuration that was last applied. */
  configurationHash?: string;
  /** Address for Talos API requests; absent until the node has been configured. */
  address?: string;
}

/** A form is one version of the way in which Orrery writes its own patches of the machine configuration. */
export interface RecordedForm {
  /** Key in `patchForms`. */
  name: string;
  /** Whether the node was created with volumes that do not grow. @default false */
  hasFixedVolumes?: true;
}

export interface FormRecord extends RecordedForm {
  /**
   * The node's configuration before the `up` that stored this form: its hash, and its form if that was stored.
   * @default that configuration had the same form, or the node is new
   */
  replaces?: { hash: string; form?: RecordedForm };
}

/** A release as a cluster stack has recorded it. Stacks of interrupted first runs have only the versions. */
export interface DeployedRelease extends Partial<ClusterRelease> {
  name: string;
  talos: string;
  kubernetes: string;
  /** Image of the release. */
  published?: PublishedImage;
  /** Date and time of the `up` that deployed the release. */
  since?: string;
}

export interface Versions {
  /** Talos version; its minor version is enough: `v1.12`. */
  talos: string;
  kubernetes: string;
}

/** An add-on's chart in the state of a stack. */
export interface DeployedChart {
  delivery: string;
  /** Chart values that are in effect, which a refresh might have read from the cluster. @default unknown */
  values?: Record<string, unknown>;
  /** Outputs of the Helm release, or of the object that gives Argo CD, Flux or Sveltos the values. */
  resource?: Record<string, unknown>;
  /** Whether the state has lost that resource, so that only `AddonRecords` shows the add-on. @default false */
  isDropped?: true;
}

/** A downstream cluster in the state of a stack. */
export interface DeployedDownstream extends Versions {
  /** Address of its API. */
  vip?: string;
  /** Range of its pods. */
  pods?: string;
  /** Infrastructure of its machines. */
  infrastructure?: string;
  /** Range of its services. */
  services?: string;
  /** Addresses of its nodes, as `first-last`. */
  nodes?: string;
  /** VLAN of its machines on Proxmox; false if they have no tag. */
  vlanId?: number | false;
  /** Gateway of its machines. */
  gateway?: string;
  /** Network of its machines on Harvester. */
  vmNetwork?: string;
  /** First tag of the VM templates on Proxmox from which its machines are cloned. */
  templateTag?: string;
  /** Name of the image in these templates. */
  image?: string;
}

/** Durations of an upgrade, in seconds. */
export interface UpgradeTimes {
  /** Time for Talos on one node, or on all nodes that change together. */
  talos?: number;
  /** Time for Kubernetes, divided by the number of nodes. */
  kubernetes?: number;
}

/** A cluster in the stack's state, complete or left by an interrupted `up`. `observed.ts` adds what runs now. */
export interface Deployed {
  /** Nodes by name, including those that were removed from the stack file. */
  nodes: ReadonlyMap<string, DeployedNode>;
  /** Names of the nodes' clusters: one, or none before the first `up`. */
  clusterNames: readonly string[];
  hasSecrets: boolean;
  /** Talos version that the keys were created with; undefined without keys. */
  firstTalos?: string;
  /** Whether the first bootstrap has succeeded. @default false */
  isBootstrapped?: true;
  /** Whether `recover` has removed the lost cluster from the state, and no `up` has succeeded since. @default false */
  isRebuilt?: true;
  /** Nodes that the last `up` has planned or removed, and that have no resource. @default none */
  unrecordedNodes?: readonly string[];
  /** URNs of all resources in the stack's state. */
  urns: readonly string[];
  /**
   * Release of the last successful `up`, or of the last attempt if none succeeded. Undefined if no node has been
   * configured.
   */
  release?: DeployedRelease;
  /** URL of the Kubernetes API since the last successful `up`. @default unknown */
  endpoint?: string;
  /** The original endpoint, which stays the token issuer once an `up` changes the endpoint. @default `endpoint` */
  tokenIssuer?: string;
  /** Downstream clusters that Pulumi applies, by name. @default none */
  downstream?: ReadonlyMap<string, DeployedDownstream>;
  /** Versions and schematic of the upgrade that the last `up` has started and not finished. @default none */
  upgradingTo?: Versions & { schematic?: string };
  /** Nodes that are ahead of `release`. @default none */
  canaries?: DeployedCanaries;
  /** Whether the upgrade is paused although the new release changes nothing on the canary nodes. @default false */
  isReleasePaused?: true;
  /** Whether the state has the usual order reversed, so that the nodes depend on Cilium. @default false */
  isCiliumFirst?: true;
  /** Whether the last `up` encrypted snapshots with a password that anyone can compute. @default false */
  hasPublicSnapshots?: true;
  /** Whether the last successful `up` had no Cilium. @default false */
  hasOtherCni?: true;
  /** Own add-on that was the network plugin at the last successful `up`. @default none */
  cniAddon?: string;
  /** Objects that Orrery has created for its Cilium, without their content. @default none, also without its Helm release */
  ciliumObjects?: KubernetesObject[];
  /** Identities of its VMs and templates. @default no `up` has recorded any */
  vmRecords?: VmRecords;
  /** Number of interrupted upgrades that the user has reverted. @default 0 */
  reverts?: number;
  /** Time at which an `up` last began to repair nodes without changing them otherwise. @default none */
  lastRepair?: string;
  /** Durations of the last upgrade that was not interrupted. @default unknown */
  upgradeTimes?: UpgradeTimes;
  /** Returns the chart of a deployed add-on. A function, because its values can contain secrets. @default unknown */
  chartOf?: (addon: string) => DeployedChart | undefined;
  /** Returns what Orrery has deployed into Kubernetes, whatever a refresh has found. @default no run has recorded it */
  records?: () => AddonRecords;
  /** All resources of the state. */
  resources: StoredResources;
  /** Returns the outputs of the last successful `up`. A function, because they contain secrets. @default none */
  outputs?: () => Record<string, unknown>;
  /** Returns the namespace of a deployed add-on with a chart. */
  namespaceOf?: (addon: string) => string | undefined;
  /** Returns the administrator's access to Talos. A function, so that the secret cannot appear in outputs or logs. */
  talosconfig?: () => string;
  /** Like `talosconfig`, for Kubernetes. */
  kubeconfig?: () => string;
}

/** A change that an add-on requires in the nodes' machine configuration. */
export interface MachineRequirement {
  /** Affected nodes: all, those with a role, or a single one by name. */
  nodes: "all" | "controlplane" | "worker" | { name: string };
  /** Strategic-merge patch. */
  patch: Record<string, unknown>;
  /** Short reason, shown with the patch. */
  reason: string;
}

export interface KubernetesObject {
  apiVersion: string;
  kind: string;
  metadata: { name: string; namespace?: string; labels?: Record<string, string>; annotations?: Record<string, string> };
  [field: string]: unknown;
}

/** Returns the API group of an `apiVersion`; empty for the core group. */
export function groupOf(apiVersion: string): string {
  return apiVersion.slice(0, Math.max(0, apiVersion.indexOf("/")));
}

/** A Kubernetes Secret with a secret value from the stack's configuration. */
export interface ExpectedSecret {
  /** Secret key in the stack's configuration, without the project: `proxmoxCsiToken`. */
  configKey: string;
  /** Description of the value: `API token of a Proxmox user that can manage disks`. */
  description: string;
  /** ID of the API token of Proxmox VE whose secret the value is. @default none */
  tokenId?: string;
  /** URL that the value is a password for. @default not relevant */
  url?: string;
  name: string;
  namespace: string;
  /** Keys of the Secret with their text, in which {@link secretPlaceholder} is replaced with the value. */
  keys: Record<string, string>;
  /** A Secret from `manifests`, which replaces `keys` and can refer to further secret keys. @default none */
  manifest?: KubernetesObject;
  labels?: Record<string, string>;
  /**
   * Data that is encrypted with the value, which therefore cannot change, and the lengths of valid values: the add-on
   * cannot have encrypted anything with a value of another length. @default none
   */
  encrypts?: { data: string; lengths: readonly number[] };
  /**
   * Format in which `orrery secrets` creates the value: 32 or 64 hexadecimal digits, a password with all classes of
   * characters, a private key, a list of users that admits nobody, or a placeholder. @default it asks for the value
   */
  random?: "hex32" | "hex64" | "password" | "rsa" | "htpasswd" | "placeholder";
}

/** Placeholder for the secret value in the keys of an {@link ExpectedSecret}. */
export const secretPlaceholder = "{value}";
