/** Finds differences between a running cluster and its stack file. */

import { z } from "zod";
import { orrery } from "../../config/command-name.ts";
import { counted } from "../../model/counted.ts";
import type { ClusterFacts, VmPlan } from "../../model/facts.ts";
import { reportedVersions } from "../../operations/clients/running-kubelet.ts";
import type { StoredNode } from "../../operations/observed/stored-state.ts";
import { memoryMiBOf, type VmConfig } from "../../proxmox/vms/vm-control.ts";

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

/** A deployed node, with the configuration of its VM in Proxmox VE. */
type ComparedNode = Pick<StoredNode, "name" | "size" | "isOffline"> & {
  /** @default the VM cannot be read */
  config?: VmConfig;
};

/** Compares the size of a node with the state, because an edit of the stack file has not reached its VM yet. */
export function differences(
  stack: string,
  json: string,
  { releaseName, release }: ClusterFacts,
  stored: readonly ComparedNode[],
): string[] {
  const wanted = `Talos ${release.talos}, Kubernetes ${release.kubernetes}`;
  const outdated = new Map<string, string[]>();
  const resized: string[] = [];
  for (const { metadata, status } of nodeList.parse(JSON.parse(json)).items) {
    if (stored.some(({ name, isOffline }) => isOffline && name === metadata.name)) continue;
    const { talos, kubernetes } = reportedVersions(status.nodeInfo);
    const running = `Talos ${talos}, Kubernetes ${kubernetes}`;
    if (running !== wanted) outdated.set(running, [...(outdated.get(running) ?? []), metadata.name]);
    const { size, config } = stored.find(({ name }) => name === metadata.name) ?? {};
    const hardware = size ? hardwareDifferences(status.capacity, size) : [];
    const cause = size && hardware.length > 0 && causeOf(stack, size, config);
    if (cause) resized.push(`${metadata.name} runs with ${hardware.join(" and ")}, ${cause}`);
  }
  const versions = [...outdated].map(
    ([running, names]) => `${names.join(", ")}: ${running}; release ${releaseName} has ${wanted}`,
  );
  return [...versions, ...resized];
}

type Size = Pick<VmPlan, "cores" | "memoryMiB">;

/**
 * Returns undefined if the VM has the deployed size. No step would then change what the node reports, which is less if
 * the kernel reserves much of a small VM's memory, or if the host has ballooned it.
 */
function causeOf(stack: string, size: Size, config: VmConfig | undefined): string | undefined {
  if (!config) return "and its VM cannot be read in Proxmox VE";
  const cores = Number(config.cores ?? 1) * Number(config.sockets ?? 1);
  if (cores === size.cores && memoryMiBOf(config) === size.memoryMiB) return undefined;
  return `because its VM was changed in Proxmox VE; to change it back, run \`${orrery(`up ${stack} --refresh`)}\``;
}

/** Compares the capacity of a node with its VM. Linux reports a few percent less memory than the VM has. */
function hardwareDifferences({ cpu, memory }: { cpu?: string; memory?: string }, { cores, memoryMiB }: Size): string[] {
  const runningMiB = memory?.endsWith("Ki") ? Number.parseInt(memory, 10) / 1024 : undefined;
  const hasMemory = runningMiB === undefined || (runningMiB <= memoryMiB && runningMiB > 0.9 * memoryMiB);
  return [
    ...(cpu === undefined || Number(cpu) === cores ? [] : [`${counted(Number(cpu), "core")} instead of ${cores}`]),
    ...(hasMemory ? [] : [`${Math.round(runningMiB)} MiB of memory instead of ${memoryMiB}`]),
  ];
}
