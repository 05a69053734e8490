import type { KubernetesObject } from "../../talos/interface.ts";
import type { ClusterApi } from "../api.ts";
import type { LabChart } from "../charts.ts";
import type { Owner, ReleaseId, ReleaseInputs } from "../helm.ts";
import type { DeliveryState, Problem } from "../state.ts";

export interface Order {
  /** Source of an Application, which its status repeats. */
  source?: object;
  release?: ReleaseInputs;
  /** Objects to apply. @throws Error if they cannot be determined */
  objects?: () => KubernetesObject[];
  /** Source of the objects, if it is not in the engine's object. A change starts over. */
  sources?: unknown;
  /** @throws Error if the objects cannot be applied */
  beforeApply?: (objects: readonly KubernetesObject[], api: ClusterApi) => void;
  timeoutSeconds: number;
  /** Whether deployed resources are kept when the object is deleted. */
  onDelete: DeliveryState["onDelete"];
  /** True if the engine ignores the object. */
  suspended?: boolean;
  /** Labels of the namespace, if the engine creates it. */
  createNamespace?: Record<string, string>;
  blocked?: (api: ClusterApi, state: DeliveryState) => Problem | undefined;
}

/** A controller that installs charts from objects of the Kubernetes API. */
export interface Engine {
  name: string;
  /** Key of the workload that must run. */
  controller: string;
  /** Type of its objects: `<Kind>.<group>`. */
  type: string;
  /** True if it uses Helm's release records. */
  keepsRecords: boolean;
  /** True if its objects also report the status in other clusters. @default false */
  reportsToManagementCluster?: boolean;
  /** True if it deletes the objects that an order no longer has. @default false */
  deletesStale?: boolean;
  /** True if it stops after a timeout. */
  hasTimeout: boolean;
  /** A job of its chart, which runs once after each installation and upgrade. */
  job?: { afterMs: number; run(api: ClusterApi): void };
  /** Returns the order of an object; undefined if it does not install anything. @param all objects of its type */
  orderOf(object: KubernetesObject, api: ClusterApi, all?: readonly KubernetesObject[]): Order | undefined;
  /**
   * Runs before the installation; returns false to adopt the release unchanged. @throws Error if the chart cannot be
   * installed
   */
  beforeInstall?(api: ClusterApi, release: ReleaseInputs, chart: LabChart): boolean;
  /** Returns the labels and annotations of an order's objects. */
  ownerOf(key: string, release: ReleaseId): Owner;
  /** Returns a separate object that reports the order's status. */
  reportOf?(object: KubernetesObject, order: Order, state: DeliveryState): KubernetesObject;
  problemOf(error: Error, order: Order): Problem;
  /** Returns the problem of workloads that are not ready in time. @default that of an error with this reason */
  lateProblem?(order: Order): Problem;
  statusOf(order: Order, state: DeliveryState, nowMs: number): Record<string, unknown>;
}

export function releaseOf({ release }: Order): ReleaseInputs {
  if (!release) throw new Error("the order is for objects only");
  return release;
}
