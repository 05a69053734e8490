/** Inputs of the controllers of Cluster API. */
import type { Guests } from "../../talos/guests.ts";
import type { ClusterMachines, KubernetesObject } from "../../talos/interface.ts";
import type { World } from "../../world/world.ts";
import type { ClusterApi } from "../api.ts";
import type { ClusterApiState } from "../state.ts";
import type { Hypervisor } from "./hypervisor.ts";

/** A control plane or deployment, with the desired state of its machines. */
export interface MachineGroup {
  object: KubernetesObject;
  /** Key of the object. */
  owner: string;
  /** Key of the downstream cluster. */
  cluster: string;
  labels: Record<string, string>;
  version: string;
  replicas: number;
  /** Machine template, if it already exists. */
  template: KubernetesObject | undefined;
  /** Changes with the machines' specification, and replaces them. */
  revision: string;
}

export interface Context {
  world: World;
  /** Key and API of the management cluster. */
  id: string;
  api: ClusterApi;
  state: ClusterApiState;
  hypervisors: readonly Hypervisor[];
  clusterMachines: ClusterMachines;
  /** @default no VM has Talos */
  guests?: Guests;
  /** The API of a downstream cluster, by its name. */
  inside: (cluster: string) => ClusterApi;
}
