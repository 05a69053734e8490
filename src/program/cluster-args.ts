import type * as pulumi from "@pulumi/pulumi";
import type { Addons, DownstreamAddons } from "./addon-args.ts";
import type { ClusterSettings } from "./settings.generated.ts";

type Settings = ClusterSettings<Addons, DownstreamAddons>;

/**
 * A value, a promise or an output, at any depth. It avoids `pulumi.Input`, which would add a second object type with the
 * same keys, and editors then show no descriptions.
 */
type DeepInput<T> = (T extends object ? Inputs<T> : T) | Promise<T> | pulumi.OutputInstance<T>;

/** A key with only one possible value, such as `mode: "vlan"`, stays plain, so that it selects the other keys. */
type Inputs<T> = { [Key in keyof T]: IsConstant<NonNullable<T[Key]>> extends true ? T[Key] : DeepInput<T[Key]> };

type IsConstant<T, All = T> = T extends string ? (string extends T ? false : [All] extends [T] ? true : false) : false;

/** The settings of a cluster, each of which can be an input. It must be neither secret nor unknown in a preview. */
export type ClusterInputs = { [Key in keyof ClusterArgs]: DeepInput<ClusterArgs[Key]> };

/** The settings of a cluster as plain values, which docs/reference/configuration.md lists under `orrery:cluster`. */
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
   * Add-ons by name: docs/reference/add-ons.md. `true` or an object enables one. Declare your own in `CustomAddons`.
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
