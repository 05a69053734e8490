/**
 * Longhorn's instance managers. Each has a disruption budget that allows no eviction, until its node is cordoned and no
 * volume needs the node. The lab does not move replicas for the policies `block-for-eviction*`.
 * Source: github.com/longhorn/longhorn-manager, 5ddaa369: controller/instance_manager_controller.go
 * (`syncInstanceManagerPDB`, `canDeleteInstanceManagerPDB`).
 */
import type { KubernetesObject } from "../talos/interface.ts";
import type { ClusterApi } from "./api.ts";
import { settingOf } from "./longhorn-settings.ts";

const apiVersion = "longhorn.io/v1beta2";
const component = "longhorn.io/component";

/** @param nodes on which Longhorn runs */
export function runInstanceManagers(api: ClusterApi, nodes: string[], namespace: string): void {
  removeInstanceManagers(api, nodes);
  const policy = settingOf(api, "node-drain-policy", namespace);
  const { unschedulable, cordonedByTalos = {} } = api.state;
  const open = nodes.filter((node) => !unschedulable.includes(node) && !(node in cordonedByTalos));
  for (const node of nodes) {
    const name = nameOf(node);
    const budget = api.get("policy/v1", "PodDisruptionBudget", name, namespace);
    if (!open.includes(node)) {
      if (budget && !isNeeded(api, node, open, policy)) api.deleteObject(budget);
      continue;
    }
    const labels = { [component]: "instance-manager", "longhorn.io/node": node };
    if (!api.get("v1", "Pod", name, namespace)) {
      const ownerReferences = [{ apiVersion, kind: "InstanceManager", name, uid: name }];
      api.create({
        apiVersion: "v1",
        kind: "Pod",
        metadata: { name, namespace, labels, ownerReferences },
        spec: {
          nodeName: node,
          containers: [{ name: "instance-manager", image: "longhornio/longhorn-instance-manager" }],
        },
        status: { phase: "Running", conditions: [{ type: "Ready", status: "True" }] },
      });
    }
    const spec = { minAvailable: 1, selector: { matchLabels: labels } };
    if (!budget)
      api.create({ apiVersion: "policy/v1", kind: "PodDisruptionBudget", metadata: { name, namespace }, spec });
  }
}

/** Deletes the instance managers and their budgets, except on these nodes. */
export function removeInstanceManagers(api: ClusterApi, kept: string[] = []): void {
  const names = kept.map(nameOf);
  for (const object of [...api.all("pods"), ...api.all("poddisruptionbudgets")]) {
    const labels = object.spec?.selector?.matchLabels ?? object.metadata.labels;
    if (labels?.[component] === "instance-manager" && !names.includes(object.metadata.name)) api.deleteObject(object);
  }
}

function nameOf(node: string): string {
  return `instance-manager-${node}`;
}

function isNeeded(api: ClusterApi, node: string, open: string[], policy: string): boolean {
  const replicas = api.all("replicas.longhorn.io").map(({ spec }) => spec);
  return api.all("volumes.longhorn.io").some(({ metadata, status }: KubernetesObject) => {
    if (status?.currentNodeID === node) return true;
    const own = replicas.filter(({ volumeName }) => volumeName === metadata.name);
    const local = own.find(({ nodeID }) => nodeID === node);
    if (!local || policy === "always-allow") return false;
    if (policy === "block-for-eviction") return true;
    if (policy === "allow-if-replica-is-stopped" && !status?.currentNodeID) return false;
    const hasOther = own.some(({ nodeID, healthyAt, failedAt }) => open.includes(nodeID) && healthyAt && !failedAt);
    return !hasOther && Boolean(local.healthyAt || local.failedAt);
  });
}
