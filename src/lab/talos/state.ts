import type { MachineHardware, Partition, RunningNode } from "./interface.ts";

export type MachinePhase = "off" | "booting" | "maintenance" | "installing" | "rebooting" | "running";

/** Facts of a machine configuration. They must not include secrets, because the state file stores them. */
export interface ConfigurationFacts
  extends Pick<RunningNode, "role" | "kubeletVersion" | "labels" | "taints" | "podSubnets" | "rejectsPods">,
    Pick<RunningNode, "kubeletLabels" | "annotations" | "talosTaints"> {
  /** SHA-256 of the configuration's text, which is the name of its file. */
  hash: string;
  nodeName: string;
  clusterId: string;
  clusterName: string;
  /** `https://[fd00:102::10]:6443` */
  endpoint: string;
  /** @default the host of the endpoint */
  vip?: string;
  /** Without prefix lengths; empty if the configuration contains none. */
  addresses: string[];
  /** Whether the machine keeps the IPv4 address that it had in maintenance mode. @default false */
  usesDhcp?: boolean;
  /** The port that gets the addresses, and what happens on bare metal without it. @default any port gets them */
  port?: { macAddress: string; fallsBackToDhcp: boolean };
  /** The servers that it names. `timeServers` is empty if the time is not synchronized. @default those of Talos */
  uplink?: { gateways: string[]; nameServers?: string[]; timeServers?: string[]; bootTimeout?: string };
  /** Ranges from which etcd advertises addresses; empty for all. */
  etcdSubnets: string[];
  /** Key of the Talos API's CA in `authorities`. */
  osCa: string;
  /** Key of the Kubernetes CA in `authorities`. */
  kubernetesCa: string;
  /** Keys of the other CAs that the Talos API accepts. @default none */
  acceptedOsCas?: string[];
  /** Keys of the other CAs that Kubernetes accepts. @default none */
  acceptedKubernetesCas?: string[];
  /** CAs that a worker has received from a control plane. @default those of its configuration */
  fromTrustd?: { issuer: string; accepted: string[] };
  /** Key of the CA of the kubelet's certificate. @default `kubernetesCa` */
  kubeletCa?: string;
  /** Whether the controller manager leaves the ConfigMap `kube-root-ca.crt` alone. @default false */
  keepsRootCa?: boolean;
  installDisk?: string;
  installSelector: boolean;
  /** Pattern for the bus path in the selector. @default any */
  installBusPath?: string;
  /** Its other conditions. @default none */
  installConditions?: object;
  /** EPHEMERAL and the user volumes that are partitions. @default only EPHEMERAL, without a limit */
  userVolumes?: WantedVolume[];
  /** Why Talos cannot write `machine.files`. @default none */
  filesError?: string;
  installImage?: string;
  /** The kubelet, etcd and the static pods, by name. @default unknown */
  components?: Record<string, ComponentFacts>;
  /** Whether Talos installs no CNI. */
  externalCni: boolean;
  /** Names of configured extension services. */
  extensionServices: string[];
  /** Files that it creates, relative to `/etc`. @default none */
  etcFiles?: string[];
  /** Volumes that have their own partition instead of a folder in EPHEMERAL. @default none */
  ownPartitions?: string[];
  /** Kernel modules to load. @default none */
  kernelModules?: string[];
  /** Names of system volumes to encrypt. @default none */
  encryptedVolumes?: string[];
}

export interface ComponentFacts {
  /** Only for etcd. @default not set */
  quotaBytes?: number;
  /** Digest of its configuration. */
  version: string;
  /** @default the main document does not name it */
  image?: string;
  /** Whether it does not start with its configuration. */
  crashes: boolean;
  /** Whether it only runs as a standby. @default false */
  exitsAsLeader?: boolean;
  /** Whether it has the flag `node-cidr-mask-size`. @default false */
  hasLegacyMask?: boolean;
}

/** A static pod with one configuration in one boot. Kubernetes shows the previous one until `stopsAtMs`. */
export interface PodRun {
  version: string;
  boots: number;
  stopsAtMs: number;
  readyAtMs: number;
  /** @default none was ready */
  previous?: { version: string; boots: number };
}

export interface WantedVolume {
  label: string;
  match: string;
  minGiB: number;
  /** @default no limit */
  maxGiB?: number;
  /** @default false */
  hasTpmKey?: true;
  /** Whether its creation leaves `maxGiB` free instead. @default false */
  isMaxSpared?: boolean;
  /** Limit for its creation, as a part of the free space. @default 1 */
  maxShare?: number;
  grows: boolean;
}

/** System on a machine's disk. */
export interface Installation {
  talosVersion: string;
  /** Installer that was used. */
  image: string;
  platform: "nocloud" | "metal";
}

/** Fault that prevents a machine from booting. */
interface BootFault {
  /** Version that cannot boot. @default all */
  talosVersion?: string;
  /** Error of the failed boot. */
  reason: string;
  /** Whether the kernel fails, so that nothing returns to the previous system. @default false */
  isPanic?: boolean;
  /** Whether only the firmware cannot start the system, which is like a panic. With kexec, it boots. @default false */
  isInFirmware?: boolean;
}

export interface Machine {
  hardware: MachineHardware;
  phase: MachinePhase;
  installed?: Installation;
  /** System from the network, which it runs instead of the installed one until its next reboot. @default none */
  netbooted?: Installation;
  /** Name of the disk with the installed system. @default the first one without data */
  systemDisk?: string;
  /** Partitions of volumes in their order, by the bus path or name of their disk. @default none */
  partitions?: Record<string, Partition[]>;
  /** Errors of the volumes that Talos could not mount at its boot, by their IDs. @default none */
  mountFaults?: Record<string, string>;
  /** Kinds of the host ends of pod network devices, by their names. Only tests set them. @default none */
  podLinks?: Record<string, string>;
  /** System that an installer has written for the next boot. @default none */
  written?: Installation;
  /** Default entry of its boot menu, while it boots the other one. @default none */
  skipped?: Installation;
  /** Files of storages in EPHEMERAL, by path. @default none */
  systemFiles?: Record<string, string>;
  /** Files of storages on the data disks of bare metal, by path. @default none */
  dataFiles?: Record<string, string>;
  /** Installers in its image store. @default none */
  images?: string[];
  /** The system before an upgrade. Talos deletes it after the new system has been ready once. */
  fallback?: Installation;
  /** @default none */
  bootFault?: BootFault;
  /** Error with which every installer fails on it. @default none */
  installerFault?: string;
  /** Whether its firmware enforces Secure Boot, regardless of the stack file. @default that of `hardware` */
  secureBoot?: boolean;
  /** Whether its running reboot skips the firmware. @default false */
  usesKexec?: boolean;
  /** Configuration on the disk, which the next boot uses. */
  persisted?: ConfigurationFacts;
  /** Configuration of the running system. */
  active?: ConfigurationFacts;
  /** Names of volumes that were encrypted when they were formatted; undefined if the partitions are empty. */
  encryptedVolumes?: string[];
  /** The etcd member whose data is on the disk. */
  etcd?: { etcdId: string; memberId: string };
  /** Whether the machine has left etcd. It only joins again when etcd starts at the next boot. @default false */
  etcdStopped?: boolean;
  /** Whether etcd exits because of its flags, which Talos up to 1.14 only reads at a boot and a bootstrap. @default false */
  etcdExits?: boolean;
  /** Quota with which etcd has started, in bytes. @default 2 GiB */
  etcdQuota?: number;
  /** Whether it has had no time since its boot, so that etcd and the kubelet have not started. @default false */
  waitsForTime?: boolean;
  /** Volume with a TPM key for which containerd has waited since the boot, and with it etcd and the kubelet. @default none */
  waitsForVolume?: string;
  /** Configuration that becomes active again when a trial ends. @default none */
  beforeTrial?: ConfigurationFacts;
  /** Time at which its nameservers have changed after its boot. @default they have not */
  resolversChangedMs?: number;
  /** Whether its guest agent is stopped until the next boot. @default false */
  agentStopped?: boolean;
  /** Logs of its services, which only tests write. @default empty */
  logs?: Record<string, string>;
  /** Static pods of a control plane, by name. */
  staticPods?: Record<string, PodRun>;
  /** Only in labs that were stored without `staticPods`. */
  apiServer?: PodRun;
  /** The previous kubelet runs until `startsAtMs`. Kubernetes notices at `silentAtMs` that this one crashes. */
  kubelet?: ComponentFacts & { boots: number; startsAtMs: number; silentAtMs: number };
  /** Whether its network is interrupted. @default false */
  disconnected?: boolean;
  /** Fault of its Talos API until the next boot: apid is down, a firewall rejects its packets, or its certificate has expired. @default none */
  apiFault?: "refused" | "unreachable" | "expired";
  boots: number;
  /** Start time of its phase. */
  phaseSinceMs: number;
  /** Whether all services have started since its boot. */
  bootFinished: boolean;
  ready: boolean;
  /** End of its attempts to promote its etcd learner. @default it makes none */
  promotesUntilMs?: number;
}

export interface EtcdMember {
  /** 16 hexadecimal digits. */
  id: string;
  name: string;
  address: string;
  /** Key of the machine with its data. */
  machine: string;
  /** A new member does not vote until it is promoted. @default false */
  isLearner?: boolean;
  /** Size of its database file. @default 25 MB */
  sizeBytes?: number;
}

/** An etcd cluster. A Talos cluster that was bootstrapped twice has two. */
export interface EtcdCluster {
  id: string;
  /** `cluster.id` of the machine configurations. */
  clusterId: string;
  clusterName: string;
  members: EtcdMember[];
  /** Size of the data. @default 9.5 MB */
  usedBytes?: number;
  /** Without `member`, etcd cannot tell which one is affected. @default none */
  alarms?: { type: "NOSPACE" | "CORRUPT"; member?: string }[];
  leader?: string;
  /** Key of the machine that holds the VIP. @default none */
  vip?: string;
  term: number;
  /** Last entry in the event log: number of running members and of all members. */
  recorded: string;
  /** Last entry in the event log: number of ready API servers. @default 0 */
  apiServers?: number;
}

export interface TalosPart {
  machines: Record<string, Machine>;
  etcd: Record<string, EtcdCluster>;
  /** Counter for IDs that are the same in every run. */
  counter: number;
  /** Certificates of authorities, PEM and base64 encoded, shared by all machines. */
  authorities: Record<string, string>;
  /** Keys of downstream clusters in the lab, by the ID in their configurations. @default none */
  clusterKeys?: Record<string, string>;
  /** Schematics registered with the Image Factory, by ID. */
  schematics: Record<string, string>;
  /** Names of the nodes that reach no server outside their network, or `*` for all. @default none */
  withoutUplink?: string[];
  /** Gateways, nameservers and NTP servers that do not exist or do not answer. @default none */
  deadServers?: string[];
  /** Versions of Talos or Kubernetes with which no API server starts, such as `v1.13.3`. @default none */
  badReleases?: string[];
  /** Number of boots that hang at the cloud-init drive, by the key of a machine without a configuration. @default none */
  hangingBoots?: Record<string, number>;
  /** Keys of the machines whose next etcd member stays a learner. @default none */
  interruptedJoins?: string[];
}

declare module "../world/state.ts" {
  interface WorldParts {
    talos: TalosPart;
  }
}

export function emptyTalosPart(): TalosPart {
  return { machines: {}, etcd: {}, counter: 0, authorities: {}, schematics: {} };
}
