/**
 * A downstream cluster as a resource of the platform: the stack file defines it, and the composition creates its
 * objects.
 */
import { withoutUndefined } from "../../../../addons/merge.ts";
import { infrastructures } from "../../../../config/downstream.ts";
import { sorted } from "../../../../model/downstream-names.ts";
import type { KubernetesObject } from "../../../../model/facts.ts";
import { hasPools, type MachineGroup } from "../../../../model/machine-groups.ts";
import { sha256 } from "../../../../util/checksums.ts";
import { specificPatches } from "../../plan/cluster-api-patches.ts";
import type { DownstreamCluster } from "../../plan/downstream-cluster.ts";
import { groupsOf, poolKey } from "../../plan/machine-groups.ts";
import { definition, platformApiVersion } from "./definition.ts";

/** Returns the `TenantCluster` of a downstream cluster. It never sets `keep`, which the migration hooks manage. */
export function tenantCluster(cluster: DownstreamCluster): KubernetesObject {
  const { name, config, releaseName, selection } = cluster;
  const { infrastructure, cores, memoryMiB, diskGiB, labels, id } = config;
  const [planes, ...workers] = groupsOf(cluster);
  const [only] = hasPools(config.workers) || workers.length > 1 ? [] : workers;
  const pools = workers.map((group) => [
    poolKey(group),
    { ...countsOf(group), ...settingsOf(group), patches: specificPatches(cluster, group) },
  ]);
  const controlPlane = settingsOf(planes);
  return {
    apiVersion: platformApiVersion,
    kind: "TenantCluster",
    metadata: { name, namespace: name },
    spec: {
      id,
      infrastructure,
      release: releaseName,
      controlPlanes: planes.replicas,
      ...(Object.keys(controlPlane).length > 0 ? { controlPlane } : {}),
      ...(only ? { workers: countsOf(only) } : { workers: { count: 0 }, pools: Object.fromEntries(pools) }),
      cores,
      memoryMiB,
      diskGiB,
      unhealthyAfterSeconds: config.unhealthyAfterSeconds,
      startTimeoutSeconds: config.startTimeoutSeconds,
      labels: { ...selection.labels, ...labels },
      patches: { controlPlanes: specificPatches(cluster, planes), workers: only ? specificPatches(cluster, only) : [] },
    },
  };
}

function countsOf({ replicas }: MachineGroup): object {
  return typeof replicas === "number" ? { count: replicas } : replicas;
}

function settingsOf({ settings: { cores, memoryMiB, diskGiB }, hosts, storage, templateHost }: MachineGroup): object {
  return withoutUndefined({ cores, memoryMiB, diskGiB, hosts, storage, templateHost });
}

/** Value of `status.settled` once machines and all other objects match the specification of a `TenantCluster`. */
export function settledMark({ spec }: KubernetesObject): string {
  const { keep: _, ...wish } = spec as Record<string, unknown>;
  return sha256(JSON.stringify(sorted(wish))).slice(0, 8);
}

/** A cluster that already has one of these releases can keep it. */
function platformRule(metal: readonly string[]): object {
  const isUnchanged = "oldSelf.hasValue() && oldSelf.value().release == self.release";
  return {
    rule: `self.infrastructure != "proxmox" || !(self.release in ${JSON.stringify(metal)}) || (${isUnchanged})`,
    optionalOldSelf: true,
    message: `machines on Proxmox VE get no configuration with the platform metal; set a release other than ${metal.join(", ")}`,
  };
}

/** The provider deletes surplus control planes at once, even if they fail to leave etcd. */
function countRule(exempt: readonly number[]): object {
  return {
    rule: ["self.controlPlanes >= oldSelf.controlPlanes", ...exempt.map((id) => `self.id == ${id}`)].join(" || "),
    message: "controlPlanes cannot decrease, because that can lose the cluster; ask your administrator",
  };
}

/**
 * Creates the definition of `TenantCluster`, with the same limits as the stack file.
 * @param metal the releases with the platform metal
 * @param shrinkable IDs of the clusters that can get fewer control planes. @default all
 */
export function tenantClusterDefinition(
  releases: readonly string[],
  usual: string,
  metal: readonly string[] = [],
  shrinkable?: readonly number[],
): KubernetesObject {
  const rules = [...(metal.length > 0 ? [platformRule(metal)] : []), ...(shrinkable ? [countRule(shrinkable)] : [])];
  const integer = (description: string, minimum: number, standard?: number, maximum?: number) => ({
    type: "integer",
    description,
    minimum,
    ...(maximum === undefined ? {} : { maximum }),
    ...(standard === undefined ? {} : { default: standard }),
  });
  const fixed = {
    "x-kubernetes-validations": [{ rule: "self == oldSelf", message: "cannot change while the cluster exists" }],
  };
  const list = { type: "array", items: { type: "string" } };
  const texts = { ...list, default: [] };
  const counts = {
    properties: {
      count: integer("Number of workers.", 0),
      min: integer("Minimum number of workers.", 1),
      max: integer("Maximum number of workers.", 1),
    },
    "x-kubernetes-validations": [
      {
        rule: "has(self.count) != has(self.min) && has(self.min) == has(self.max)",
        message: "set count, or min and max",
      },
    ],
  };
  const ofGroup = {
    cores: integer("CPU cores of a node.", 1),
    memoryMiB: { ...integer("Memory of a node, in MiB.", 1024), multipleOf: 8 },
    diskGiB: integer("System disk of a node, in GiB.", 10),
    hosts: { ...list, description: "Hosts of the VMs on Proxmox VE." },
    storage: { type: "string", description: "Storage of the disks on Proxmox VE." },
    templateHost: {
      type: "string",
      description: "With local disks: the only entry of hosts, unless that is the site's first host.",
    },
  };
  const spec = {
    type: "object",
    required: ["id"],
    ...(rules.length > 0 ? { "x-kubernetes-validations": rules } : {}),
    properties: {
      id: { ...integer("Number of the cluster. Its addresses are derived from it.", 1, undefined, 14), ...fixed },
      infrastructure: { type: "string", enum: [...infrastructures], default: "proxmox", ...fixed },
      release: { type: "string", enum: [...releases], default: usual },
      controlPlanes: { type: "integer", enum: [1, 3, 5], default: 1 },
      workers: {
        type: "object",
        description: "A fixed number, or a minimum and maximum for the autoscaler.",
        default: { count: 2 },
        ...counts,
      },
      controlPlane: { type: "object", description: "Settings of the control planes.", properties: ofGroup },
      pools: {
        type: "object",
        description: "Pools of workers by name, instead of workers. The pool wk keeps the machines of workers.",
        maxProperties: 100,
        additionalProperties: {
          type: "object",
          ...counts,
          properties: {
            ...counts.properties,
            ...ofGroup,
            patches: { ...list, description: "Patches after those of all workers, such as for labels and taints." },
          },
        },
      },
      cores: integer("CPU cores of a node.", 1, 4),
      memoryMiB: { ...integer("Memory of a node, in MiB.", 1024, 8192), multipleOf: 8 },
      diskGiB: integer("System disk of a node, in GiB.", 10, 40),
      unhealthyAfterSeconds: integer("Time after which a worker that is not ready is replaced.", 30, 600),
      startTimeoutSeconds: integer("Time for a machine to become a node.", 60, 1200),
      labels: {
        type: "object",
        description: "Labels that select add-ons.",
        additionalProperties: { type: "string" },
        default: {},
      },
      patches: {
        type: "object",
        description: "Patches for the machine configurations, in YAML, by node role.",
        default: {},
        properties: { controlPlanes: texts, workers: texts },
      },
      keep: {
        type: "boolean",
        description:
          "Crossplane only observes the cluster: changes are not applied, and deleting this object keeps the cluster.",
        default: false,
      },
    },
  };
  return definition("TenantCluster", spec, {
    type: "object",
    properties: {
      settled: { type: "string", description: "Digest of the specification that all objects match." },
    },
  });
}
