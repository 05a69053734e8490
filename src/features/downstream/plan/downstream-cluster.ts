import type { Defaults } from "../../../config/defaults.ts";
import type { Infrastructure } from "../../../config/downstream.ts";
import type {
  ClusterConfig,
  DownstreamClusterConfig,
  DownstreamConfig,
  Release,
  SharedConfig,
} from "../../../config/index.ts";
import type { AddressPlan, MachineRequirement } from "../../../model/facts.ts";
import type { MachineGroups } from "../../../model/machine-groups.ts";

export interface DownstreamAddresses extends AddressPlan {
  /** First and last address of its nodes. */
  nodeRange: { first: string; last: string };
}

/** A downstream cluster with all inputs of its objects. */
export interface DownstreamCluster {
  name: string;
  config: DownstreamClusterConfig;
  /** Its machines with their hosts. @default the pools of `config` */
  groups?: MachineGroups;
  release: Release;
  /** Name of the release in `orrery:shared`. */
  releaseName: string;
  /** Those that it has if its release names none. @default the oldest */
  defaults?: Defaults;
  /**
   * Talos versions that still request the newer form of machine configuration; see talos-form.compat.ts.
   * @default none
   */
  keptForms?: string[];
  /** Deployed lists of patches that keep their text; see unquoted-patches.compat.ts. @default none */
  unquotedPatches?: string[][];
  /** Installer with the release's extensions. */
  installer: string;
  /** Tags of the VM template on Proxmox that boots the release. */
  templateTags: string[];
  addresses: DownstreamAddresses;
  /** ID of the management cluster, from which VM IDs are derived. */
  managementId: number;
  /** Proxmox hosts for its VMs. */
  hosts: string[];
  /** Storage of its disks on Proxmox. */
  storage: string;
  dnsServers: string[];
  ntpServers: string[];
  /** Mirrors of container registries for all clusters. */
  registryMirrors: SharedConfig["registryMirrors"];
  /** Labels that select its add-ons, and annotations with values for their templates. */
  selection: { labels: Record<string, string>; annotations: Record<string, string> };
  /** Annotations for its registration in Argo CD. @default not registered */
  registered?: Record<string, string>;
  /** True if it runs the add-on argocd-agent. @default false */
  hasAgent?: true;
  /** Whether control planes that Git or a tenant changes wait for `up`. @default only Pulumi changes them */
  waitsForUp?: boolean;
  /** Login to its Kubernetes API. @default none */
  oidc?: ClusterConfig["machine"]["oidc"];
  /** Requirements of its add-ons for the machine configuration. */
  requirements: readonly MachineRequirement[];
  /** Settings that all downstream clusters share. */
  downstream: Pick<DownstreamConfig, "network" | Infrastructure>;
}
