/** Nodes without machines: their pods run as soon as they are scheduled. */
import { configVersion } from "../../../../src/lab/talos/configuration.ts";
import { type Api, type ApiObject, pathOf } from "./api.ts";
import { disableWebhooks } from "./reactions.ts";

const pods = "/api/v1/pods";
const nodes = "/api/v1/nodes";

/** Time between two status reports of a node. Kubernetes evicts pods from nodes that stop reporting. */
const reportMs = 10_000;

/** Name and role of a node. */
export interface TestNode {
  name: string;
  role: "controlplane" | "worker";
}

/** Replaces the nodes of an earlier test, and reports the new ones as ready until the signal is aborted. */
export async function keepNodes(api: Api, all: readonly TestNode[], signal: AbortSignal): Promise<void> {
  for (const node of await api.list(nodes)) {
    if (!all.some(({ name }) => name === node.metadata.name)) await api.delete(pathOf(nodes, node));
  }
  for (const { name, role } of all) {
    const labels = {
      "kubernetes.io/arch": "amd64",
      "kubernetes.io/hostname": name,
      "kubernetes.io/os": "linux",
      ...(role === "controlplane" ? { "node-role.kubernetes.io/control-plane": "" } : {}),
    };
    await api.create(nodes, { apiVersion: "v1", kind: "Node", metadata: { name, labels }, spec: {} });
  }
  const report = async () => {
    const lastHeartbeatTime = new Date().toISOString().replace(/\.\d+/, "");
    const ready = { type: "Ready", status: "True", reason: "KubeletReady", lastHeartbeatTime };
    const capacity = { cpu: "1000", memory: "4Ti", pods: "1000", "ephemeral-storage": "4Ti" };
    for (const { name } of all) {
      const status = { conditions: [ready], capacity, allocatable: capacity };
      await api.patch(`${nodes}/${name}/status`, { status });
    }
  };
  await report();
  const timer = setInterval(() => void report().catch(() => {}), reportMs);
  signal.addEventListener("abort", () => clearInterval(timer));
}

/**
 * Mirrors the static pods of the control planes in Kubernetes, as kubelets do, and updates them after a change.
 * @param configurations of the pods, by `<component>/<node>`
 */
export async function showApiServers(api: Api, configurations: Readonly<Record<string, string>>): Promise<void> {
  const folder = "/api/v1/namespaces/kube-system/pods";
  for (const [place, version] of Object.entries(configurations)) {
    const [component, nodeName] = place.split("/");
    const name = `${component}-${nodeName}`;
    const annotations = { "kubernetes.io/config.mirror": name, [configVersion]: version };
    const found = await api.get(`${folder}/${name}`);
    if (found?.metadata.annotations?.[configVersion] === version) continue;
    if (found) await api.patch(`${folder}/${name}`, { metadata: { annotations } });
    else {
      const spec = { nodeName, containers: [{ name: component, image: component }] };
      await api.create(folder, {
        apiVersion: "v1",
        kind: "Pod",
        metadata: { name, annotations, labels: { tier: "control-plane" } },
        spec,
      });
    }
  }
}

/** Runs a scheduled pod, and removes one that is being deleted. */
export async function runPod(api: Api, pod: ApiObject): Promise<void> {
  if (pod.spec.nodeName === undefined) return;
  if (pod.metadata.deletionTimestamp) return api.delete(pathOf(pods, pod));
  if (pod.status?.phase !== "Pending") return;
  // A chart's objects are applied as soon as its pods are ready, and its webhooks must not reject them.
  await disableWebhooks(api);
  await api.patch(`${pathOf(pods, pod)}/status`, { status: statusOf(pod) });
}

export function statusOf({ metadata, spec }: ApiObject): Record<string, unknown> {
  const time = metadata.creationTimestamp;
  const done = spec.restartPolicy !== "Always";
  const state = done
    ? { terminated: { exitCode: 0, reason: "Completed", startedAt: time, finishedAt: time } }
    : { running: { startedAt: time } };
  const conditions = ["Initialized", "ContainersReady", "Ready", "PodScheduled"].map((type) => ({
    type,
    status: done && /Ready/.test(type) ? "False" : "True",
  }));
  const containers = (spec.containers as { name: string; image: string }[]).map(({ name, image }) => ({
    name,
    image,
    imageID: "",
    ready: !done,
    started: !done,
    restartCount: 0,
    state,
  }));
  return { phase: done ? "Succeeded" : "Running", startTime: time, conditions, containerStatuses: containers };
}
