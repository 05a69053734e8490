/** The interface of an infrastructure on which Cluster API creates machines. */
import type { DownstreamConfig, SharedConfig } from "../../../config/index.ts";
import type { Problem } from "../../../config/problems.ts";
import type { DeployedDownstream, ExpectedSecret, KubernetesObject } from "../../../model/facts.ts";
import type { MachineGroup } from "../../../model/machine-groups.ts";
import type { DownstreamCluster } from "../plan/downstream-cluster.ts";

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
