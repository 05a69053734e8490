/**
 * Interfaces of infrastructures. Each infrastructure has a folder here, and provides machines for cluster stacks, for
 * Cluster API, or for both.
 */

import type { DownstreamConfig, Release, SharedConfig } from "../config/index.ts";
import type { Problem } from "../config/problems.ts";
import type { DownstreamCluster } from "../model/downstream-cluster.ts";
import type { DeployedDownstream, ExpectedSecret, KubernetesObject, NodePlan, PublishedImage } from "../model/facts.ts";
import type { MachineGroup } from "../model/machine-groups.ts";
import type { RuleKeeper } from "../proxmox/firewall/rule-keeper.ts";
import type { WithGroups } from "../proxmox/group-providers.ts";
import type { PatchContext } from "./config/types.ts";

/**
 * Machines of a cluster whose nodes this program plans. Another hypervisor needs more than this interface, because the node
 * plan, the images, the network and the VM hooks are specific to Proxmox VE.
 */
export interface OwnMachines {
  describe: (node: NodePlan, release: Release) => MachineDescription;
}

/** Properties of a machine that its configuration needs. */
export interface MachineDescription {
  /** Disk that Talos is installed on: a path or a selector. */
  installDisk: string | Record<string, string>;
  /** Selector for the same disk, if its name can change between boots. @default none */
  systemDisk?: Record<string, string>;
  networkInterface: string;
  /** Links that Orrery configures, as far as their names are known. */
  linkNames: string[];
  labels: Record<string, string>;
}

/** Everything that machines are created from, except for the node. */
export interface MachineContext extends Omit<PatchContext, "requirements">, WithGroups {
  image: PublishedImage;
  /** Security group of the machines; undefined while the firewall is disabled. */
  securityGroup?: string;
  /** Keeps the firewall rules of administrators. @default the provider deletes them */
  ruleLists?: RuleKeeper;
  /** Node whose machine loses its system disk, but keeps its data disks. @default none */
  emptiedNode?: string;
}

export interface ClusterApiMachines {
  installDisk: string;
  /**
   * True if the nodes must perform two tasks of the provider: control planes manage the virtual IP of the API, and
   * Talos' cloud controller manager sets the provider IDs with which Cluster API finds a machine's node.
   */
  selfManaged: boolean;
  /** Returns the object whose name a control plane has. @default MachineName */
  controlPlaneHostname?: (cluster: DownstreamCluster) => "MachineName" | "InfrastructureName";
  requiredSettings: string;
  objects: (cluster: DownstreamCluster) => ClusterApiObjects;
  /** Returns the Secret with which the provider creates the machines of a cluster. */
  credentials: (cluster: string, downstream: DownstreamCluster["downstream"]) => ExpectedSecret;
  /** Reads the settings that cannot change from its objects, by kind. @param at returns a value of an object's spec */
  deployed: (at: (...path: PropertyKey[]) => string) => Record<string, Partial<DeployedDownstream>>;
  /** Returns the problems of its settings; paths are relative to `orrery:cluster`. */
  problems: (downstream: DownstreamConfig, shared: SharedConfig, clusters: readonly ReleaseOf[]) => Problem[];
}

export interface ReleaseOf {
  name: string;
  release: string;
}

export interface ClusterApiObjects {
  cluster: KubernetesObject;
  templateOf: (group: MachineGroup) => KubernetesObject;
  secret: ExpectedSecret;
}
