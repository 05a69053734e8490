import type * as pulumi from "@pulumi/pulumi";
import type { z } from "zod";
import type { clusterSchema } from "../config/index.ts";

type Settings = z.input<typeof clusterSchema>;

/** A value, a promise or an output, at any depth. */
type DeepInput<T> = pulumi.Input<T> | (T extends object ? { [Key in keyof T]: DeepInput<T[Key]> } : never);

/** The settings of a cluster, each of which can be an input. It must be neither secret nor unknown in a preview. */
export type ClusterInputs = { [Key in keyof ClusterArgs]: DeepInput<ClusterArgs[Key]> };

/** The settings of a cluster as plain values, which docs/configuration.md lists under `orrery:cluster`. */
export interface ClusterArgs extends Settings {
  /**
   * Number from 1 to 254, unique in the site. Addresses and VM IDs follow from it, so it cannot change later.
   * @example
   * ```ts
   * { id: 102 }
   * ```
   */
  id: Settings["id"];
  /**
   * Name of a release in `Pulumi.shared.yaml`. Another release upgrades the cluster.
   * @example
   * ```ts
   * { release: "stable" }
   * ```
   */
  release: Settings["release"];
  /**
   * Network of the nodes.
   * @default a VNet in the SDN zone of the stack `shared`
   * @example
   * ```ts
   * { network: { mode: "vlan", bridge: "vmbr1", vlanId: 20 } }
   * ```
   */
  network?: Settings["network"];
  /**
   * Control planes that are VMs.
   * @default `{ count: 3 }`
   * @example
   * ```ts
   * { controlPlanes: { count: 3, cores: 4, memoryMiB: 8192 } }
   * ```
   */
  controlPlanes?: Settings["controlPlanes"];
  /**
   * Pools of worker VMs, by name.
   * @default `{ wk: { count: 3 } }`
   * @example
   * ```ts
   * { workers: { wk: { count: 2, cores: 8, memoryMiB: 16384 } } }
   * ```
   */
  workers?: Settings["workers"];
  /**
   * Bare-metal nodes of both roles.
   * @default none
   * @example
   * ```ts
   * { metal: [{ role: "worker", suffix: 31, installDisk: { serial: "S64DNX0R" } }] }
   * ```
   */
  metal?: Settings["metal"];
  /**
   * Talos machine configuration of all nodes.
   * @default Orrery's settings
   * @example
   * ```ts
   * { machine: { patches: [{ machine: { sysctls: { "vm.max_map_count": "262144" } } }] } }
   * ```
   */
  machine?: Settings["machine"];
  /**
   * Add-ons by name: docs/add-ons.md. `true` or an object enables one.
   * @default those that every cluster has, and those that `labels` select
   * @example
   * ```ts
   * { addons: { "kubelet-csr-approver": true, "metrics-server": { values: { replicas: 2 } } } }
   * ```
   */
  addons?: Settings["addons"];
  /**
   * How changes reach running nodes.
   * @default a tenth of the workers at a time, while all other nodes are ready
   * @example
   * ```ts
   * { rollout: { workersAtOnce: 2, drainTimeoutSeconds: 600 } }
   * ```
   */
  rollout?: Settings["rollout"];
}
