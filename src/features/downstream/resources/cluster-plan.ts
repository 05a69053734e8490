import type { ExpectedSecret, KubernetesObject } from "../../../model/facts.ts";
import type { DataBackups } from "../../backups/operations/data/record.ts";
import { clusterApiMachines } from "../infrastructure/infrastructures.ts";
import type { ReplaceRequest } from "../operations/replace-request.ts";
import type { DownstreamCluster } from "../plan/downstream-cluster.ts";
import { groupsOf } from "../plan/machine-groups.ts";
import { type AutoscalerPlan, autoscaler, autoscalerObjects } from "./autoscaler.ts";
import { clusterObject, healthCheck, machineDeployment } from "./cluster-api.ts";
import { agentLabel, registration } from "./registration.ts";
import { controlPlane, workerConfig } from "./talos.ts";

/** Time to move pods and delete a VM, in addition to the time that a new machine needs to start. */
const deletionSeconds = 600;

/** A planned downstream cluster. It contains only plain values and no secrets. */
export interface DownstreamPlan {
  /** Also the namespace in the management cluster for all of the cluster's objects. */
  name: string;
  secrets: ExpectedSecret[];
  /** The `Cluster`. All other objects are deleted with it. */
  cluster: KubernetesObject;
  /**
   * Other objects in the order of their creation: referenced objects come first, and workers come after control planes,
   * because a kubelet cannot be newer than its API server. Each pool has its own step, so one worker is replaced at a time.
   */
  steps: KubernetesObject[][];
  /** Objects that register the cluster with its platform's engine; empty if those of Cluster API are enough. */
  registration: KubernetesObject[];
  /** What the management cluster runs for it. The objects do not wait for the cluster. @default none */
  services?: KubernetesObject[];
  /** Its namespace and autoscaler, if Git manages them. Pulumi then creates nothing for the cluster. */
  fromGit?: KubernetesObject[];
  replace?: ReplaceRequest;
  /** @default no disruption budget is overridden */
  drains?: ReplaceRequest["drains"];
  /** True if it is off, so that the objects of its machines and the steps for its data stay as deployed. @default false */
  isParked?: true;
  /**
   * Pools of a parked cluster that Pulumi must not wait for. It would otherwise repeat a wait that has failed, although
   * the cluster is off.
   * @default none
   */
  unsettled?: string[];
  /** With it, etcd and the keys have backups too. @default nothing has */
  backups?: DataBackups;
  /** Time for a machine to become a node. @default 1200 */
  startTimeoutSeconds?: number;
  /** Undefined if the stack file sets the number of workers. */
  autoscaler?: AutoscalerPlan;
  /** Replaces the `Cluster` and all other objects, which Crossplane creates from it. */
  tenant?: KubernetesObject;
  /** True if a tenant applies that object. @default false */
  isByTenant?: true;
  /** When `up` leaves its control planes to their provider. @default only as its `rollout` allows */
  leftToProvider?: "always" | "without a route";
}

/** Content of the namespace of the services that all clusters share. Pulumi always creates the Secrets. */
export interface SharedServices {
  secrets: ExpectedSecret[];
  objects: KubernetesObject[];
  /** @default none */
  kept?: KeptSecret[];
}

/** A Secret with a password that a cluster keeps when its source, a secret of the stack, changes. */
export interface KeptSecret {
  cluster: string;
  addon: string;
  secret: ExpectedSecret;
  source: ExpectedSecret;
}

/** Kinds whose objects create and delete machines. */
export const machineOwners: readonly string[] = ["TalosControlPlane", "MachineDeployment", "TenantCluster"];

export function definesMachines({ kind = "" }: Partial<KubernetesObject>): boolean {
  return machineOwners.includes(kind) || /(Machine|TalosConfig)Template$/.test(kind);
}

export interface DownstreamObjects {
  clusters: DownstreamPlan[];
  /** Objects that all clusters share, such as those that install their platform. */
  platform: KubernetesObject[];
  /** @default none */
  services?: SharedServices;
  /** Definitions of `TenantCluster` and `PlatformService` with their compositions; empty if no cluster uses them. */
  interfaces: KubernetesObject[];
  /**
   * With `git`, another tool applies the objects that belong into a repository. Pulumi only manages namespaces,
   * secrets, VM templates and autoscalers, and replaces machines.
   */
  delivery: "direct" | "git";
}

/** Returns the objects of a cluster, or the one that represents them, with its registration and its services. */
export function clusterObjects(plan: DownstreamPlan): KubernetesObject[] {
  const { cluster, steps, tenant, registration, services = [], fromGit = [] } = plan;
  const own = tenant ? [tenant] : [cluster, ...steps.flat()];
  return [...fromGit, ...(plan.isByTenant ? [] : own), ...registration, ...services];
}

export function sharedObjects({ platform, interfaces, services }: DownstreamObjects): KubernetesObject[] {
  return [...platform, ...interfaces, ...(services?.objects ?? [])];
}

export function repositoryObjects(downstream: DownstreamObjects): KubernetesObject[] {
  return [...sharedObjects(downstream), ...downstream.clusters.flatMap(clusterObjects)];
}

/** Returns the objects that Git needs to create a cluster without Pulumi. */
export function objectsFromGit(
  { name, autoscaler: scaler }: DownstreamPlan,
  engine: "argocd" | "flux" = "argocd",
): KubernetesObject[] {
  return [
    { apiVersion: "v1", kind: "Namespace", metadata: { name } },
    ...(scaler ? autoscalerObjects(scaler, engine) : []),
  ];
}

export function planDownstreamCluster(args: DownstreamCluster): DownstreamPlan {
  const infrastructure = clusterApiMachines[args.config.infrastructure].objects(args);
  const [ofPlanes, ...ofWorkers] = groupsOf(args);
  const planeTemplate = infrastructure.templateOf(ofPlanes);
  const planes = controlPlane(args, planeTemplate);
  // The pods of a pool that is emptied need the other pools.
  const pools = ofWorkers
    .toSorted((a, b) => Number(a.replicas === 0) - Number(b.replicas === 0))
    .map((group) => {
      const [template, bootstrap] = [infrastructure.templateOf(group), workerConfig(args, group)];
      const deployment = machineDeployment(args, group, bootstrap, template);
      return { templates: [template, bootstrap], deployment };
    });
  const scaler = autoscaler(args);
  const cluster = clusterObject(args, infrastructure.cluster, planes);
  const { name, registered, hasAgent, config } = args;
  const labels = { ...cluster.metadata.labels, ...(hasAgent ? { [agentLabel]: name } : {}) };
  const { replace: machines, startTimeoutSeconds } = config;
  const timeoutSeconds = startTimeoutSeconds + deletionSeconds;
  return {
    name,
    ...(scaler ? { autoscaler: scaler } : {}),
    ...(machines.length > 0 ? { replace: { cluster: name, machines, timeoutSeconds } } : {}),
    startTimeoutSeconds,
    secrets: [infrastructure.secret],
    cluster,
    registration: registered ? registration(name, labels, registered) : [],
    steps: [
      [infrastructure.cluster, planeTemplate, ...pools.flatMap(({ templates }) => templates)],
      [planes],
      ...pools.map(({ deployment }) => [deployment]),
      [healthCheck(args, ofWorkers)],
    ],
  };
}
