/** Reads the status and the system logs of nodes, for a bug report. It reads no logs of workloads. */

import { messageOf } from "../../model/message.ts";
import type { RunningCluster } from "../clients/cluster-description.ts";
import type { GateNode } from "../clients/cluster-nodes.ts";
import { LiveCluster } from "../clients/live-cluster.ts";
import type { Talosctl } from "../clients/talosctl.ts";

const lines = 500;
const timeoutSeconds = 20;
const services = ["machined", "controller-runtime", "cri", "kubelet"];

/** Returns titles and texts. The text of a request that has failed is its error. */
export async function readNodeLogs(cluster: RunningCluster): Promise<[string, string][]> {
  const talosctl = await new LiveCluster(cluster).talosctl();
  return (await Promise.all(cluster.nodes.map((node) => logsOf(node, talosctl)))).flat();
}

async function logsOf(node: GateNode, talosctl: Talosctl): Promise<[string, string][]> {
  const found: [string, string][] = [];
  try {
    found.push([`${node.name}: status`, JSON.stringify(await talosctl.anyStatus(node))]);
  } catch (error) {
    return [[`${node.name}: status`, messageOf(error)]];
  }
  const logs = (node.role === "worker" ? services : [...services, "etcd"]).map((service) => ["logs", service]);
  for (const args of [["version"], ["dmesg"], ...logs]) {
    const text = await talosctl.call(node, args, { timeoutSeconds }).then(({ stdout }) => stdout, messageOf);
    found.push([`${node.name}: ${args.join(" ")}`, text.split("\n").slice(-lines).join("\n")]);
  }
  return found;
}
