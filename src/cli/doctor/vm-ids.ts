/** Source: github.com/proxmox/pve-manager: PVE/API2/Cluster.pm (`resources` omits guests without `VM.Audit`). */
import { needsRealCluster } from "../../config/command-name.ts";
import { clusterKey, describe, locate, stackFileName } from "../../config/index.ts";
import { type Guest, takenVmProblems } from "../../program/plan/guards/proxmox/vm-id-conflicts.ts";
import { hasPodVolumes } from "../../program/plan/guards/storage/csi-vm-id.ts";
import { placeholderCommand, unreservedRisk, volumeOwnerId } from "../../proxmox/pod-volumes.ts";
import { enforcedIdsHint, type VmIdStatus, vmIdStatus } from "../../proxmox/vms/vm-id-status.ts";
import { readOptions } from "./datacenter-options.ts";
import { cannotCheck, type Diagnosis, error, type Get, type Planned, plannedVms, warning } from "./findings.ts";
import { inStep } from "./steps.ts";

/**
 * Returns the VMs and containers that the credentials can see. Those of a host that sends no status have no name. Such a
 * VM counts as the node that has its ID.
 */
export async function readGuests(planned: Planned, get: Get): Promise<Guest[]> {
  type Resource = { type: "qemu" | "lxc"; vmid: number; node: string; name?: string };
  const resources = await get<Resource[]>("/cluster/resources?type=vm");
  const nodes = new Map(plannedVms(planned).map(({ vmId, node }) => [vmId, node.name]));
  return resources.map(({ type, vmid, node, name }) => ({
    kind: type === "qemu" ? "VM" : "container",
    vmId: vmid,
    name: name ?? (type === "qemu" ? nodes.get(vmid) : undefined) ?? "",
    host: node,
  }));
}

export async function checkVmIds(planned: Planned, get: Get, guests: Guest[]): Promise<Diagnosis[]> {
  const otherId = "choose another id for the cluster, or other suffixes";
  const findings = Object.entries(planned.plans).flatMap(([stack, { facts, config, shared }]) =>
    locate(
      takenVmProblems(facts.nodes, config, facts.name, guests, undefined, shared.proxmox),
      stackFileName(stack),
      clusterKey,
    ).map(({ hint = otherId, allowed: _, ...problem }) => error(describe(problem), hint)),
  );
  const statusOf = (vmId: number): Promise<VmIdStatus> => vmIdStatus({ call: (_, path) => get(path) }, vmId);
  for (const { vmId, node } of plannedVms(planned)) {
    if (guests.some((guest) => guest.vmId === vmId)) continue;
    const status = await statusOf(vmId);
    if (status.kind === "forbidden")
      findings.push(error(`Proxmox VE would reject the VM ID of ${node.name}: ${status.reason}`, enforcedIdsHint));
    if (status.kind !== "used") continue;
    findings.push(
      error(`the VM ID ${vmId} of ${node.name} is used by a guest that the credentials cannot see`, otherId),
    );
  }
  const lacksPlaceholder = needsPlaceholder(planned) && !guests.some(({ vmId }) => vmId === volumeOwnerId);
  if (lacksPlaceholder && (await statusOf(volumeOwnerId)).kind !== "forbidden") {
    findings.push(inStep("tokens", warning(unreservedRisk, needsRealCluster(placeholderCommand))));
  }
  return [...findings, ...(await checkUniqueIds(get))];
}

/**
 * Warns about the data center option that forbids reusing VM IDs, which only causes a failure after a VM was deleted.
 */
async function checkUniqueIds(get: Get): Promise<Diagnosis[]> {
  const options = await readOptions(get);
  if (!options.isKnown) return [cannotCheck("whether Proxmox VE lets a new VM reuse an ID", options)];
  const { enforce, unique } = options.value["next-id"] ?? {};
  if (!Number(enforce) || !Number(unique)) return [];
  return [
    warning(
      "Proxmox VE rejects VM IDs that were used before (`next-id` with `enforce` and `unique`), but Orrery reuses them, so it could not recreate a lost VM, recover a cluster or roll out downstream machines",
      enforcedIdsHint,
    ),
  ];
}

/** Returns whether an empty VM must reserve the ID that the volumes of proxmox-csi belong to. */
export function needsPlaceholder(planned: Planned): boolean {
  return (
    Object.values(planned.plans).some(hasPodVolumes) && !plannedVms(planned).some(({ vmId }) => vmId === volumeOwnerId)
  );
}
