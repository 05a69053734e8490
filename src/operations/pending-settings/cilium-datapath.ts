/**
 * Finds the nodes whose pods must be recreated after a change of Cilium's datapath mode. Each pod keeps the veth or
 * netkit device that it started with, and Talos reports the kind of the device's host end.
 * Source: github.com/cilium/cilium: pkg/datapath/connector (`HostInterfacePrefix`), and the chart's cilium-configmap.yaml.
 */
import type { WorkloadObject } from "../clients/objects.ts";
import type { ClusterView } from "./cluster-view.ts";
import type { Finding } from "./finding.ts";

export const datapathGuide = "docs/enable-add-ons.md#change-ciliums-datapath-mode";

/** Matches the host end of a pod's network device, but not `lxc_health`, which Cilium recreates when it starts. */
const podLink = /^lxc[0-9a-f]+$/;

/**
 * Returns the datapath mode that Cilium uses for a setting.
 * Talos' kernel supports netkit, so `auto` only falls back to veth for TPROXY.
 */
export function datapathMode(configured: unknown, hasTproxy: boolean): string {
  const mode = String(configured || "veth");
  if (mode !== "auto") return mode;
  return hasTproxy ? "veth" : "netkit";
}

export async function datapathFindings({ list, nodes, links }: ClusterView): Promise<Finding[]> {
  const agent = (await list<WorkloadObject>("daemonsets")).find(({ metadata }) => metadata.name === "cilium");
  if (!agent) return [];
  const maps = await list<{ metadata: { name: string }; data?: Record<string, string> }>("configmaps", {
    namespace: agent.metadata.namespace,
  });
  const { data } = maps.find(({ metadata }) => metadata.name === "cilium-config") ?? {};
  if (!data) return [];
  const mode = datapathMode(data["datapath-mode"], data["enable-bpf-tproxy"] === "true");
  const previous = mode.startsWith("netkit") ? "veth" : "netkit";
  const found: Finding[] = [];
  for (const { metadata } of nodes) {
    if (!(await links(metadata.name)).some(({ name, kind }) => podLink.test(name) && kind === previous)) continue;
    found.push({
      kind: "network-plugin",
      node: metadata.name,
      reason: `Cilium's datapath mode is ${mode}, but some pods still have ${previous} devices`,
      next: () => `recreate them on one node at a time: ${datapathGuide}`,
    });
  }
  return found;
}
