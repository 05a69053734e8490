import { annotated } from "../../model/annotated.ts";
import { sha256 } from "../../util/checksums.ts";
import { staticPods } from "../talos/components.ts";
import { configVersion } from "../talos/configuration.ts";
import type { KubernetesObject, RunningNode } from "../talos/interface.ts";
import type { ClusterApi } from "./api.ts";
import { condition } from "./fields.ts";
import { selectedNodes } from "./scheduling.ts";
import { blockerOf } from "./workloads.ts";

/**
 * Returns the pods of a cluster, sorted by namespace and name: those of workloads and control planes, and individually
 * created ones.
 */
export function podsOf(api: ClusterApi, running: RunningNode[]): KubernetesObject[] {
  const controlPlanes = running.filter(({ role }) => role === "controlplane");
  const pods = [...api.all("pods"), ...controlPlanes.flatMap((node) => staticPods.map((name) => mirrorOf(node, name)))];
  for (const key of Object.keys(api.state.workloads)) {
    const [kind = "", namespace = "", name = ""] = key.split("/");
    const owner = kind.split(".")[0] ?? "";
    const blocker = api.runs(key) ? undefined : (blockerOf(api, key, running) ?? "ContainerCreating");
    const created = api.state.objects[key]?.metadata.creationTimestamp;
    const controller = owner === "Deployment" ? "ReplicaSet" : owner;
    const selected = selectedNodes(api, running, api.state.workloads[key]?.nodeSelector);
    // A pod that fits no node exists anyway, unless it is of a DaemonSet.
    for (const node of owner === "DaemonSet" ? selected : [...running, ...selected].slice(-1)) {
      const suffix = owner === "StatefulSet" ? "0" : sha256(`${key}@${node.name}`).slice(0, 5);
      const made = pod(`${name}-${suffix}`, namespace, node.name, blocker, controller, created);
      made.metadata.labels = { ...api.state.objects[key]?.spec?.template?.metadata?.labels, ...podLabels(name) };
      const tolerations = api.state.objects[key]?.spec?.template?.spec?.tolerations ?? chartTolerations(owner, name);
      if (tolerations) made.spec = { ...made.spec, tolerations };
      pods.push(made);
    }
  }
  const place = ({ metadata }: KubernetesObject) => `${metadata.namespace}/${metadata.name}`;
  return pods.sort((a, b) => (place(a) < place(b) ? -1 : 1));
}

/** Source: github.com/cilium/cilium, install/kubernetes/cilium/values.yaml (`tolerations` and `envoy.tolerations`). */
function chartTolerations(kind: string, name: string): object[] | undefined {
  return kind === "DaemonSet" && /^cilium(-envoy)?$/.test(name) ? [{ operator: "Exists" }] : undefined;
}

export function podLabels(workload: string): Record<string, string> {
  return { "lab.orrery/workload": workload };
}

/** A static pod of a control plane. Its annotation is that of the configuration with which it was started. */
function mirrorOf(node: RunningNode, component: string): KubernetesObject {
  const mirror = pod(`${component}-${node.name}`, "kube-system", node.name, undefined, "Node");
  mirror.metadata.labels = { tier: "control-plane", "k8s-app": component };
  const run = node.staticPods?.[component];
  if (!run) return mirror;
  const state = run.crashes ? { waiting: { reason: "CrashLoopBackOff" } } : { running: {} };
  const containerStatuses = [{ name: component, containerID: `containerd://${sha256(run.container)}`, state }];
  const status = { phase: "Running", conditions: [condition("Ready", run.isReady)], containerStatuses };
  const spec = { ...mirror.spec, containers: [{ name: component, image: run.image }] };
  return { ...annotated(mirror, { [configVersion]: run.version }), spec, status };
}

function pod(
  name: string,
  namespace: string,
  node: string,
  blocker: string | undefined,
  owner: string,
  created?: unknown,
): KubernetesObject {
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: {
      name,
      namespace,
      ...(created === undefined ? {} : { creationTimestamp: created }),
      ownerReferences: [{ kind: owner, controller: true }],
    },
    spec: blocker ? {} : { nodeName: node },
    status: {
      phase: blocker ? "Pending" : "Running",
      conditions: [
        condition("Ready", !blocker, blocker && { message: blocker }),
        ...(/nodes are available|untolerated taint/.test(blocker ?? "")
          ? [condition("PodScheduled", false, { reason: "Unschedulable", message: blocker })]
          : []),
      ],
    },
  };
}
