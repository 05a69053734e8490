/** Finds differences between a running cluster and its stack file. */

import { existsSync } from "node:fs";
import { z } from "zod";
import { counted } from "../../model/counted.ts";
import type { ClusterFacts, VmPlan } from "../../model/facts.ts";
import type { KubeconfigPath } from "../../model/kubeconfig.ts";
import { queryCluster } from "../../operations/clients/query-cluster.ts";
import { reportedVersions } from "../../operations/clients/running-kubelet.ts";
import type { StoredNode } from "../../operations/observed/stored-state.ts";

const nodeList = z.object({
  items: z.array(
    z.object({
      metadata: z.object({ name: z.string() }),
      status: z.object({
        capacity: z.object({ cpu: z.string().optional(), memory: z.string().optional() }).default({}),
        nodeInfo: z.object({ kubeletVersion: z.string(), osImage: z.string() }),
      }),
    }),
  ),
});

/** Returns the differences of a cluster as text; none if it does not answer. */
export async function readDifferences(
  facts: ClusterFacts,
  files: { kubeconfig: KubeconfigPath },
  stored: readonly StoredNode[],
): Promise<string[]> {
  if (!existsSync(files.kubeconfig)) return [];
  const nodes = await queryCluster(files.kubeconfig, "nodes");
  return nodes === undefined ? [] : differences(nodes, facts, stored);
}

/** A restart only applies what Proxmox VE has received, so the size of a node is compared with the state. */
export function differences(
  json: string,
  { releaseName, release }: ClusterFacts,
  stored: readonly Pick<StoredNode, "name" | "size" | "isOffline">[],
): string[] {
  const wanted = `Talos ${release.talos}, Kubernetes ${release.kubernetes}`;
  const outdated = new Map<string, string[]>();
  const pending: string[] = [];
  for (const { metadata, status } of nodeList.parse(JSON.parse(json)).items) {
    if (stored.some(({ name, isOffline }) => isOffline && name === metadata.name)) continue;
    const { talos, kubernetes } = reportedVersions(status.nodeInfo);
    const running = `Talos ${talos}, Kubernetes ${kubernetes}`;
    if (running !== wanted) outdated.set(running, [...(outdated.get(running) ?? []), metadata.name]);
    const vm = stored.find(({ name }) => name === metadata.name)?.size;
    const hardware = vm ? hardwareDifferences(status.capacity, vm) : [];
    if (hardware.length > 0) {
      pending.push(`${metadata.name} runs with ${hardware.join(" and ")}: it must be restarted`);
    }
  }
  const versions = [...outdated].map(
    ([running, names]) => `${names.join(", ")}: ${running}; release ${releaseName} has ${wanted}`,
  );
  return [...versions, ...pending];
}

/** Compares the capacity of a node with its VM. Linux reports a few percent less memory than the VM has. */
function hardwareDifferences(
  { cpu, memory }: { cpu?: string; memory?: string },
  { cores, memoryMiB }: Pick<VmPlan, "cores" | "memoryMiB">,
): string[] {
  const runningMiB = memory?.endsWith("Ki") ? Number.parseInt(memory, 10) / 1024 : undefined;
  const hasMemory = runningMiB === undefined || (runningMiB <= memoryMiB && runningMiB > 0.9 * memoryMiB);
  return [
    ...(cpu === undefined || Number(cpu) === cores ? [] : [`${counted(Number(cpu), "core")} instead of ${cores}`]),
    ...(hasMemory ? [] : [`${Math.round(runningMiB)} MiB of memory instead of ${memoryMiB}`]),
  ];
}
