import type { Repositories } from "../git/repositories.ts";
import type { Guests } from "../talos/guests.ts";
import type { ClusterMachines, FieldChange, KubernetesObject, RunningNode } from "../talos/interface.ts";
import type { World } from "../world/world.ts";
import { ClusterApi, type Propagation } from "./api.ts";
import { attachVolumes, type DiskHost } from "./attachments.ts";
import { issueClusterCa } from "./cert-manager.ts";
import { reconcileClusters } from "./cluster-api/controllers.ts";
import { assignAddresses, forwardEvents } from "./cluster-api/events.ts";
import type { Hypervisor } from "./cluster-api/hypervisor.ts";
import { downstreamKey, parseClusterKey } from "./cluster-keys.ts";
import { runCrossplane } from "./crossplane/crossplane.ts";
import { runDatabases } from "./databases.ts";
import { runInside } from "./downstream/controllers.ts";
import { argocdFor } from "./engines/argocd.ts";
import { installApplications } from "./engines/flux-attempts.ts";
import { sveltosFor } from "./engines/sveltos.ts";
import { deliver, deliverInto } from "./engines.ts";
import { pushSecrets } from "./external-secrets.ts";
import { collectGarbage } from "./garbage-collector.ts";
import { registeredClusters } from "./gitops/application-sets.ts";
import { electionsOf, isElection, takeLease } from "./leader-election.ts";
import { runLonghorn } from "./longhorn.ts";
import { withStoredTaints } from "./node-metadata.ts";
import { isNode, nodesOf } from "./nodes.ts";
import { podsOf } from "./pods.ts";
import { runRook } from "./rook.ts";
import { publishRootCa } from "./root-ca.ts";
import { runIntelOperator } from "./scheduling.ts";
import { newCluster } from "./state.ts";
import { runStatefulSets } from "./stateful-sets.ts";
import { runUserPods } from "./user-pods.ts";
import { provisionVolumes } from "./volumes.ts";
import { eventsOf, withPodCounts } from "./workload-status.ts";
import { networkRuns, refreshWorkloads } from "./workloads.ts";

/** Event that runs Cluster API's controllers periodically. */
const reconcile = "clusterApi.reconcile";
const reconcileMs = 10_000;
/** After this time without a request, the controllers run less often, so that a day passes in seconds. */
const unattendedMs = 2 * 3_600_000;
const unattendedReconcileMs = 300_000;

/** APIs of all clusters in the lab. */
export class Clusters {
  private readonly world: World;
  private readonly machines: ClusterMachines;
  hypervisors: readonly Hypervisor[] = [];
  /** Talos for the VMs of Cluster API. @default they have none */
  guests?: Guests;
  /** VMs that volumes can be attached to. @default none */
  diskHost?: DiskHost;
  /** Time and revision of the world at which the controllers of a cluster had nothing left to do. */
  private readonly settled = new Map<string, string>();
  /** Clusters whose controllers are running. The machines that they start ask for the cluster too. */
  private readonly busy = new Set<string>();
  /** Running nodes without Talos, by the key of a downstream cluster. */
  private readonly downstreamNodes = new Map<string, RunningNode[]>();

  private lastRequestMs: number;

  private readonly repositories: Repositories | undefined;

  constructor(world: World, machines: ClusterMachines, repositories?: Repositories) {
    this.world = world;
    this.machines = machines;
    this.repositories = repositories;
    this.lastRequestMs = world.clock.nowMs;
    world.clock.handle(reconcile, (clusterId) => this.settle(clusterId));
  }

  /** Returns the API of a cluster, even if it is not available. */
  api(clusterId: string): ClusterApi {
    const { clusters } = this.world.part("kubernetes", () => ({ clusters: {} }));
    clusters[clusterId] ??= newCluster();
    return new ClusterApi(this.world, clusters[clusterId]);
  }

  /** Runs the controllers of a cluster, as of the current time. */
  refresh(id: string): void {
    if (this.busy.size === 0) this.lastRequestMs = this.world.clock.nowMs;
    // The management cluster runs those of its downstream clusters.
    this.settle(parseClusterKey(id).clusterId);
  }

  private settle(clusterId: string): void {
    const present = () => `${this.world.clock.nowMs} ${this.world.revision}`;
    const before = present();
    if (this.settled.get(clusterId) === before || this.busy.has(clusterId)) return;
    this.busy.add(clusterId);
    try {
      this.runControllers(clusterId);
    } finally {
      this.busy.delete(clusterId);
    }
    if (present() === before) this.settled.set(clusterId, before);
  }

  private runControllers(clusterId: string): void {
    const api = this.api(clusterId);
    const inside = (name: string) => this.api(downstreamKey(clusterId, name));
    collectGarbage(api);
    api.finishNamespaces();
    refreshWorkloads(api, this.machines.runningNodes(clusterId));
    deliver(api, this.repositories, (name) => (isRegistered(api, name) ? inside(name) : undefined));
    collectGarbage(api);
    runStatefulSets(api, this.machines.runningNodes(clusterId));
    publishRootCa(api, this.machines.runningNodes(clusterId));
    const running = this.machines.runningNodes(clusterId);
    issueClusterCa(api);
    installApplications(api);
    provisionVolumes(api, running, this.diskHost);
    runUserPods(api, running);
    runDatabases(api);
    runLonghorn(api, running);
    runIntelOperator(api);
    runRook(api, withStoredTaints(api, running));
    if (this.diskHost) attachVolumes(api, this.diskHost);
    runCrossplane(api);
    const { hypervisors, guests, machines: clusterMachines } = this;
    const made = reconcileClusters({ id: clusterId, api, hypervisors, guests, clusterMachines, inside });
    for (const { cluster, nodes: others } of made) {
      const { name } = cluster.metadata;
      const key = downstreamKey(clusterId, name);
      this.downstreamNodes.set(key, others);
      const nodes = this.runningNodes(key);
      if (others.length === 0 && !(this.guests && this.machines.hasApi(key))) continue;
      refreshDownstream(api, inside(name), cluster, nodes);
      runInside(api, inside(name), { cluster: name, nodes }, this.repositories);
    }
    pushSecrets(api, inside);
    const kept = new Set([
      ...this.keysOnDisks(),
      ...made.map(({ cluster }) => downstreamKey(clusterId, cluster.metadata.name)),
    ]);
    this.forget((key, home) => home === clusterId && !kept.has(key));
    if (made.length > 0) this.scheduleControllers(clusterId);
  }

  /** Controllers also run if no client sends requests. */
  private scheduleControllers(clusterId: string): void {
    const { clock, state } = this.world;
    const afterMs = clock.nowMs - this.lastRequestMs > unattendedMs ? unattendedReconcileMs : reconcileMs;
    const next = state.events.find(({ kind, subject }) => kind === reconcile && subject === clusterId);
    if (next && next.atMs <= clock.nowMs + afterMs) return;
    clock.cancel(reconcile, clusterId);
    clock.schedule(afterMs, reconcile, clusterId);
  }

  private runningNodes(key: string): RunningNode[] {
    const others = this.downstreamNodes.get(key);
    return others && (others.length > 0 || !this.guests) ? others : this.machines.runningNodes(key);
  }

  /** A downstream cluster outlives its `Cluster` if its VMs do. */
  private keysOnDisks(): string[] {
    return Object.values(this.world.state.parts.talos?.machines ?? {}).flatMap(({ active }) => active?.clusterId ?? []);
  }

  /** Deletes clusters by their key, and the ID of their management cluster if they have one. */
  private forget(isGone: (key: string, home?: string) => boolean): void {
    const { clusters } = this.world.part("kubernetes", () => ({ clusters: {} }));
    for (const key of Object.keys(clusters)) {
      const { clusterId, downstream } = parseClusterKey(key);
      if (isGone(key, downstream && clusterId)) delete clusters[key];
    }
  }

  /** Returns whether the pods of a CNI can run in the cluster. */
  cniRunning(clusterId: string): boolean {
    this.refresh(clusterId);
    return networkRuns(this.api(clusterId));
  }

  /**
   * Returns the objects of a resource type by its plural name, with the group if it is ambiguous: `nodes`,
   * `ciliumnodes.cilium.io`.
   * @returns undefined if the API does not have the type
   */
  list(clusterId: string, resource: string): KubernetesObject[] | undefined {
    this.refresh(clusterId);
    const api = this.api(clusterId);
    const running = this.runningNodes(clusterId);
    if (/^(nodes?|no)$/.test(resource)) return nodesOf(api, running, this.cniRunning(clusterId));
    if (/^(pods?|po)$/.test(resource)) return podsOf(api, running);
    if (/^leases?(\.|$)/.test(resource)) return [...electionsOf(api, running), ...api.all("leases")];
    if (/^events?$/.test(resource)) return [...eventsOf(api, running), ...api.all("events")];
    return api.list(resource);
  }

  /** Adds the numbers of pods to the workloads among some objects. The lab does not store them. */
  withStatus(clusterId: string, objects: KubernetesObject[]): KubernetesObject[] {
    const [api, running] = [this.api(clusterId), this.runningNodes(clusterId)];
    return objects.map((object) => (object.apiVersion === "apps/v1" ? withPodCounts(api, object, running) : object));
  }

  /** Deletes all clusters except these, because no disk contains them any longer. */
  keepOnly(clusterIds: ReadonlySet<string>): void {
    this.forget((key, home) => !clusterIds.has(key) && !clusterIds.has(home ?? key));
    this.world.touch();
  }

  /** Cordons or uncordons a node. */
  setUnschedulable(clusterId: string, node: string, unschedulable: boolean): void {
    const { state } = this.api(clusterId);
    state.unschedulable = state.unschedulable.filter((name) => name !== node);
    if (unschedulable) state.unschedulable.push(node);
    this.world.record(unschedulable ? "node.cordon" : "node.uncordon", node);
  }

  /** Replaces the object with the same name. */
  replaceObject(clusterId: string, object: KubernetesObject, change: FieldChange): void {
    const api = this.api(clusterId);
    if (isElection(object)) takeLease(api, object);
    else api.apply(object);
    const { name, annotations = {} } = object.metadata;
    // Talos only removes a cordon that has its annotation.
    if (isNode(object) && api.state.cordonedByTalos?.[name] && !annotations["talos.dev/cordoned"]) {
      delete api.state.cordonedByTalos[name];
      this.setUnschedulable(clusterId, name, true);
    }
    const unschedulable = isNode(object) ? (change.fields as KubernetesObject).spec?.unschedulable : undefined;
    if (unschedulable !== undefined) this.setUnschedulable(clusterId, name, unschedulable === true);
    api.note(object, change);
    // Controllers must process the object before it is deleted.
    this.refresh(clusterId);
  }

  deleteObject(clusterId: string, object: KubernetesObject, propagation?: Propagation): void {
    const api = this.api(clusterId);
    api.deleteObject(object, propagation);
    collectGarbage(api);
    if (isNode(object)) {
      const { name } = object.metadata;
      api.state.unschedulable = api.state.unschedulable.filter((node) => node !== name);
      api.state.deletedNodes[name] = this.world.clock.nowMs;
      this.world.record("node.delete", name);
    }
  }
}

/** Runs the controllers of a downstream cluster, and the management cluster's engines for it. */
function refreshDownstream(home: ClusterApi, api: ClusterApi, cluster: KubernetesObject, nodes: RunningNode[]): void {
  const { name } = cluster.metadata;
  api.finishNamespaces();
  refreshWorkloads(api, nodes);
  const engines = [...sveltosFor(cluster, home), ...(isRegistered(home, name) ? [argocdFor(name)] : [])];
  for (const engine of engines) deliverInto(api, engine, home);
  collectGarbage(api);
  assignAddresses(api);
  forwardEvents(home, cluster, api);
}

/** Returns whether the management cluster's Argo CD has credentials for a cluster. */
function isRegistered(home: ClusterApi, name: string): boolean {
  return registeredClusters(home).some((cluster) => cluster.name === name);
}
