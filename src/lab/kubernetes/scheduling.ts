/** Simulates which nodes the pods of a workload select, and the DaemonSet of Intel's operator. */
import type { KubernetesObject, RunningNode } from "../talos/interface.ts";
import type { ClusterApi } from "./api.ts";

type Selector = Record<string, unknown>;

export function selectedNodes(api: ClusterApi, running: RunningNode[], selector: Selector = {}): RunningNode[] {
  return running.filter((node) => {
    const labels: Record<string, string> = {
      "kubernetes.io/arch": "amd64",
      "kubernetes.io/hostname": node.name,
      "kubernetes.io/os": "linux",
      ...(node.role === "controlplane" && { "node-role.kubernetes.io/control-plane": "" }),
      ...node.kubeletLabels,
      ...api.state.objects[`Node.//${node.name}`]?.metadata.labels,
      ...node.labels,
    };
    return Object.entries(selector).every(([key, value]) => value === null || labels[key] === value);
  });
}

/** Returns the selector of a chart's main workload. NVIDIA's chart requires its label with an affinity. */
export function chartSelector(
  chart: string,
  { nodeSelector, affinity }: Record<string, unknown>,
): Selector | undefined {
  if (chart !== "nvidia-device-plugin" || affinity) return nodeSelector as Selector | undefined;
  return { "nvidia.com/gpu.present": "true", ...(nodeSelector as Selector | undefined) };
}

/** Creates a DaemonSet for each GpuDevicePlugin in the operator's namespace, and deletes it with its owner. */
export function runIntelOperator(api: ClusterApi): void {
  const operator = Object.keys(api.state.workloads).find((key) =>
    key.endsWith("/inteldeviceplugins-controller-manager"),
  );
  const plugins = operator ? api.all("gpudeviceplugins.deviceplugin.intel.com") : [];
  const nameOf = ({ metadata }: KubernetesObject): string => `intel-gpu-plugin-${metadata.name}`;
  for (const set of api.all("daemonsets.apps")) {
    const isOwned = set.metadata.ownerReferences?.some(({ kind }: KubernetesObject) => kind === "GpuDevicePlugin");
    if (isOwned && !plugins.some((plugin) => nameOf(plugin) === set.metadata.name)) api.deleteObject(set);
  }
  if (!operator) return;
  for (const plugin of plugins) {
    const { apiVersion, kind, metadata, spec } = plugin;
    const ownerReferences = [{ apiVersion, kind, name: metadata.name, controller: true }];
    const set = {
      apiVersion: "apps/v1",
      kind: "DaemonSet",
      metadata: { name: nameOf(plugin), namespace: operator.split("/")[1], ownerReferences },
      spec: { template: { spec: { nodeSelector: spec?.nodeSelector, tolerations: spec?.tolerations } } },
    };
    const live = api.live(set);
    if (live) live.spec = set.spec;
    else api.create(set);
  }
}
