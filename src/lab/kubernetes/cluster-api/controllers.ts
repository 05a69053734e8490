/**
 * Controllers of Cluster API, Talos and the infrastructure providers. They reconcile the machines of all `Cluster`
 * objects in a management cluster.
 * Source: github.com/kubernetes-sigs/cluster-api, v1.12.10: api/core/v1beta2 (conditions, defaults of the autoscaler's
 * bounds), internal/controllers/machinehealthcheck, internal/controllers/cluster/cluster_controller_phases.go (a
 * `Cluster` is the controller of its infrastructure and its control plane, or does nothing with them),
 * machineset/machineset_preflight.go (no new workers while the control plane is not stable);
 * siderolabs/cluster-api-control-plane-provider-talos, v0.5.12: api/v1alpha3/taloscontrolplane_types.go (status).
 */
import { sha256 } from "../../../util/checksums.ts";
import type { KubernetesObject, RunningNode, Yaml } from "../../talos/interface.ts";
import type { ClusterApi } from "../api.ts";
import { noteBootstrap } from "../cluster-dns.ts";
import { selects } from "../label-selector.ts";
import { takeControl } from "../owners.ts";
import { autoscale } from "./autoscaler.ts";
import type { Context, MachineGroup } from "./context.ts";
import { groupFor, isPaused, readControlPlanes, showControlPlanes } from "./control-plane-objects.ts";
import { isProviderSecret, writePlaceholders, writeTalosconfig } from "./credentials.ts";
import { runMachineLoop, waitsBeforeDeletion } from "./deletion.ts";
import {
  advance,
  infrastructureOf,
  inNamespace,
  isControlPlane,
  isNode,
  machinesOf,
  phaseOf,
  remove,
  scale,
  vmRuns,
} from "./machines.ts";
import { showCluster, showGroup, showMachines } from "./object-status.ts";
import { installProviders } from "./operator.ts";
import { adoptMachines, passPause, showProviderObjects } from "./provider-objects.ts";
import { runEtcd } from "./talos-machines.ts";

const group = "cluster.x-k8s.io";

/**
 * Runs the controllers of Cluster API, as of the current time.
 * @returns its clusters, with their running nodes that have no Talos
 */
export function reconcileClusters(
  given: Omit<Context, "world" | "state">,
): { cluster: KubernetesObject; nodes: RunningNode[] }[] {
  const { api, id, clusterMachines } = given;
  if (!("operator.cluster.x-k8s.io/v1alpha2/CoreProvider" in api.state.definitions)) return [];
  api.state.clusterApi ??= { machines: {}, made: 0 };
  const context: Context = { ...given, world: api.world, state: api.state.clusterApi };
  installProviders(api);
  // The controllers are pods of the management cluster.
  const clusters = clusterMachines.hasApi(id) ? api.all(`clusters.${group}`) : [];
  for (const cluster of clusters) reconcileCluster(context, cluster);
  return api
    .all(`clusters.${group}`)
    .map((cluster) => ({ cluster: withEndpoint(api, cluster), nodes: nodesOf(context, cluster) }));
}

/** Cluster API copies the address of the API from the infrastructure to the `Cluster`. */
function withEndpoint(api: ClusterApi, cluster: KubernetesObject): KubernetesObject {
  const { spec = {} } =
    infrastructureOf(api, cluster.spec.infrastructureRef?.kind, String(cluster.metadata.namespace)) ?? {};
  const host = spec.controlPlaneEndpoint?.host ?? spec.loadBalancerConfig?.ipPool.rangeStart;
  return { ...cluster, spec: { ...cluster.spec, controlPlaneEndpoint: { host, port: 6443 } } };
}

/** Returns the nodes of a downstream cluster; empty if it has no control plane yet. */
function nodesOf(context: Context, cluster: KubernetesObject): RunningNode[] {
  const key = context.api.keyFor(cluster);
  const nodes = Object.entries(context.state.machines)
    .filter(([, machine]) => machine.cluster === key)
    .filter(([, machine]) => phaseOf(context, machine) === "Running" || machine.problem?.startsWith("Drain not"))
    .filter(([, machine]) => !machine.talos && vmRuns(context, machine))
    .map(([name, { owner, versions }]): RunningNode => {
      const role = owner.startsWith("TalosControlPlane.") ? "controlplane" : "worker";
      // These fields only exist for the machines of own clusters.
      const unknown = { addresses: [], labels: {}, taints: {}, kubeletVersion: "", talosVersion: "" };
      return { name, role, runningSinceMs: 0, ...unknown, ...versions };
    });
  return nodes.some(({ role }) => role === "controlplane") ? nodes : [];
}

function reconcileCluster(context: Context, cluster: KubernetesObject): void {
  const { api, state } = context;
  const key = api.keyFor(cluster);
  const namespace = String(cluster.metadata.namespace);
  if (cluster.spec.paused) {
    passPause(context, namespace);
    return;
  }
  const planes = inNamespace(api, "taloscontrolplanes.controlplane.cluster.x-k8s.io", namespace).filter((object) =>
    takeControl(object, cluster),
  );
  const deployments = inNamespace(api, `machinedeployments.${group}`, namespace);
  const gone = cluster.metadata.deletionTimestamp !== undefined;
  const infrastructure = infrastructureFor(context, cluster, namespace);
  const groups = [...planes, ...deployments].map((object) => groupOf(api, key, object));
  adoptMachines(context, namespace, groups);
  const controlPlaneRuns = () =>
    planes.some((object) =>
      machinesOf(context, api.keyFor(object)).some(([, machine]) => phaseOf(context, machine) === "Running"),
    );
  const planeGroups = gone ? [] : groups.filter(isControlPlane);
  for (const each of planeGroups) readControlPlanes(context, each);
  const members = planes.flatMap((object) => machinesOf(context, api.keyFor(object)));
  if (!gone && !planeGroups.some(isPaused)) runEtcd(context, cluster, members);
  if (!gone && controlPlaneRuns()) {
    writePlaceholders(api, withEndpoint(api, cluster));
    noteBootstrap(context.inside(cluster.metadata.name), planes[0]);
    autoscale(context, cluster, groups);
  }
  const active = groups.filter((each) => !isPaused(each));
  if (!gone) for (const each of active) scale(context, each, isControlPlane(each) || planes.every(isStable));
  for (const [name, machine] of Object.entries(state.machines)) {
    if (machine.cluster !== key) continue;
    const owner = groups.find((each) => each.owner === machine.owner);
    const object = api.get(`${group}/v1beta2`, "Machine", name, namespace);
    // Machines of deleted objects are also deleted, unless their controller is paused.
    if (!owner || (gone && !isPaused(owner)) || object?.metadata.deletionTimestamp !== undefined) remove(context, name);
    const canStart = infrastructure && owner && (isControlPlane(owner) || controlPlaneRuns());
    if (!gone && object) {
      runMachineLoop(context, machine, object);
      if (waitsBeforeDeletion(context, machine, object)) continue;
    }
    const own = owner && isControlPlane(owner) ? groupFor(context, owner, name) : owner;
    advance(context, name, machine, canStart ? own : undefined);
  }
  if (!gone) for (const check of inNamespace(api, `machinehealthchecks.${group}`, namespace)) remediate(context, check);
  const endpoints = members.flatMap(([, { address }]) => address ?? []).sort();
  if (!gone && context.guests && endpoints.length > 0) writeTalosconfig(api, cluster, context.guests, endpoints);
  showMachines(context, key, namespace, groups);
  for (const each of planeGroups) showControlPlanes(context, each);
  showProviderObjects(context, namespace, groups);
  for (const group of active) showGroup(context, group);
  showCluster(context, cluster, infrastructure, controlPlaneRuns());
  if (gone && !isStuck(cluster) && !Object.values(state.machines).some((machine) => machine.cluster === key)) {
    for (const object of ownedObjects(api, cluster)) api.release(object);
    api.release(cluster);
  }
}

/** After a deletion in the foreground, a ProxmoxCluster can lose its credentials too early. In the lab, it always does. */
function isStuck({ metadata: { finalizers }, spec }: KubernetesObject): boolean {
  const isInForeground = Array.isArray(finalizers) && finalizers.includes("foregroundDeletion");
  return isInForeground && spec.infrastructureRef?.kind === "ProxmoxCluster";
}

/** Returns whether a control plane is neither being created nor upgraded. */
function isStable({ spec, status }: KubernetesObject): boolean {
  return status !== undefined && status.version === spec.version;
}

/** Returns the objects that are deleted with a cluster. */
function ownedObjects(api: ClusterApi, { metadata }: KubernetesObject): KubernetesObject[] {
  return Object.values(api.state.objects).filter(
    (object) =>
      object.metadata.namespace === metadata.namespace &&
      object.kind !== "Cluster" &&
      (/(^|\.)cluster\.x-k8s\.io\//.test(object.apiVersion) || isProviderSecret(object, metadata.name)) &&
      object.metadata.labels?.[`${group}/cluster-name`] === metadata.name,
  );
}

/** Returns the infrastructure of a cluster, if its object and credentials exist. */
function infrastructureFor({ api }: Context, cluster: KubernetesObject, namespace: string): boolean {
  const object = infrastructureOf(api, String(cluster.spec.infrastructureRef?.kind), namespace);
  if (!object || !takeControl(object, cluster)) return false;
  const secret = object.spec?.credentialsRef ?? object.spec?.identitySecret;
  return !secret || api.get("v1", "Secret", secret.name, namespace) !== undefined;
}

function groupOf(api: ClusterApi, cluster: string, object: KubernetesObject): MachineGroup {
  const { replicas = 1, template, ...controlPlane } = object.spec;
  const { version, infrastructureRef, bootstrap } = template?.spec ?? controlPlane;
  const { kind, name } = infrastructureRef ?? controlPlane.infrastructureTemplate ?? {};
  const templates = inNamespace(api, `${kind}s.infrastructure.cluster.x-k8s.io`, String(object.metadata.namespace));
  const configuration = template ? bootstrap?.configRef : controlPlane.controlPlaneConfig;
  const controlPlaneLabels = {
    [`${group}/cluster-name`]: cluster.split("/").at(-1) ?? "",
    [`${group}/control-plane`]: "",
  };
  return {
    object,
    owner: api.keyFor(object),
    cluster,
    template: templates.find(({ metadata }) => metadata.name === name),
    labels: template ? (template.metadata?.labels ?? {}) : controlPlaneLabels,
    version,
    replicas,
    revision: sha256(JSON.stringify([version, String(name), configuration])).slice(0, 10),
  };
}

/**
 * Deletes machines whose nodes have not been ready for too long, unless too many are unhealthy; their group creates new
 * ones. This applies only to machines of deployments, not to control planes of Talos.
 */
function remediate(context: Context, check: KubernetesObject): void {
  const { world, api, state } = context;
  const { selector, checks, remediation } = check.spec;
  const namespace = String(check.metadata.namespace);
  const owners = inNamespace(api, `machinedeployments.${group}`, namespace)
    .filter(({ spec }) => selects(selector, spec.template.metadata?.labels))
    .map(({ metadata }) => `MachineDeployment.${group}/${namespace}/${metadata.name}`);
  const conditions: Yaml[] = checks?.unhealthyNodeConditions ?? [];
  const timeoutMs = 1000 * Math.min(...conditions.map(({ timeoutSeconds }) => timeoutSeconds));
  const staying = owners
    .flatMap((owner) => machinesOf(context, owner))
    .filter(([, { deletingSinceMs }]) => deletingSinceMs === undefined);
  // Machines that have not started yet, or whose timeout has not expired, also count as unhealthy.
  const isSkipped = (name: string): boolean =>
    `${group}/skip-remediation` in
    (api.get(`${group}/v1beta2`, "Machine", name, check.metadata.namespace)?.metadata.annotations ?? {});
  const unhealthy = staying.filter(([name, machine]) => !isNode(context, machine) && !isSkipped(name));
  if (unhealthy.length > Number(remediation?.triggerIf?.unhealthyLessThanOrEqualTo ?? unhealthy.length)) return;
  for (const [name, { unreadySinceMs = Number.POSITIVE_INFINITY, hasFailed, createdMs }] of unhealthy) {
    const dueMs = hasFailed
      ? createdMs + 1000 * (checks?.nodeStartupTimeoutSeconds ?? 600)
      : unreadySinceMs + timeoutMs;
    if (world.clock.nowMs < dueMs) continue;
    world.record("machine.remediate", name, { cluster: state.machines[name]?.cluster });
    remove(context, name);
  }
}
