/** Deletes the VMs of a cluster and resets its bare metal. Each step follows from what the machines report. */

import type { Deployed } from "../../../../model/facts.ts";
import { type Finding, textsOf } from "../../../../model/findings.ts";
import { decided } from "../../../../model/guards.ts";
import { observe } from "../../../../model/observation.ts";
import { allowed, enforce, refused, refusedIf } from "../../../../model/verdict.ts";
import type { RunningCluster } from "../../../../operations/clients/cluster-description.ts";
import type { GateNode } from "../../../../operations/clients/cluster-nodes.ts";
import { LiveCluster, type Tools } from "../../../../operations/clients/live-cluster.ts";
import { describeMissing, findMachine } from "../../../../operations/observed/find-machine.ts";
import { unprovenProblem } from "../../../../operations/observed/owned-vms.ts";
import { VmDeletions } from "../../../../operations/observed/vm-deletions.ts";
import type { ProxmoxApi } from "../../../../proxmox/api.ts";
import { clientOf } from "../../../../proxmox/group-access.ts";
import { volumeOwnerId } from "../../../../proxmox/pod-volumes.ts";
import { identifyVms } from "../../../../proxmox/vms/identify-vms.ts";
import { pathOf, type VmConfig, VmControl } from "../../../../proxmox/vms/vm-control.ts";
import { enforcedIdsHint, reuseProblem } from "../../../../proxmox/vms/vm-id-status.ts";
import type { ListedGuest } from "../../../../proxmox/vms/vm-inventory.ts";
import { requireUnlocked } from "../../../../proxmox/vms/vm-lock.ts";
import { ownershipOf, type VmClaim } from "../../../../proxmox/vms/vm-ownership.ts";
import type { DiskEncryption } from "../../../../talos/config/disk-key.ts";
import { requireWithin } from "../../../../util/wait.ts";

export interface Machines {
  /** Its bare metal has the addresses at which it waits after a reset. */
  cluster: RunningCluster;
  vms: readonly VmClaim[];
  /** Has the records of their disks. */
  deployed: Deployed;
  allowDataLoss: readonly string[];
  diskEncryption: DiskEncryption;
  api: () => Promise<ProxmoxApi>;
  timeoutSeconds: number;
  log: (message: string) => void;
}

type Vm = ListedGuest & { node: string; config: VmConfig };

/** @throws Error if Proxmox VE would refuse to delete or to recreate one of the VMs, or would delete more than its disks */
export async function requireDeletableVms(machines: Machines): Promise<Vm[]> {
  const { vms, deployed, log } = machines;
  if (vms.length === 0) return [];
  const api = await machines.api();
  const inventory = await identifyVms(api, vms);
  const found: Vm[] = [];
  const problems: string[] = [];
  const deletions = new VmDeletions(api, machines.allowDataLoss, machines.diskEncryption);
  const disks: Promise<Finding[]>[] = [];
  for (const known of vms) {
    const refusal = `the VM of ${known.name} was not deleted`;
    const ownership = ownershipOf(known, inventory);
    if (ownership.kind === "unknown") problems.push(`${refusal}, because ${ownership.reason}`);
    problems.push(...[unprovenProblem({ claim: known, ownership }, "deleted") ?? []].flat());
    if (ownership.kind === "restored" || ownership.kind === "copied")
      problems.push(
        `${refusal}, because it is missing, and VM ${ownership.guest.vmId} is a copy with the old keys; adopt or delete that VM first`,
      );
    if (ownership.kind !== "own") continue;
    const vm = ownership.guest;
    disks.push(deletions.findings({ claim: known, ownership }, { cause: "deletion", deployed }));
    if (vm.vmId === volumeOwnerId)
      problems.push(`${refusal}, because its ID owns the volumes of proxmox-csi; first give the node another one`);
    found.push({ ...vm, node: known.name });
  }
  problems.push(...textsOf((await Promise.all(disks)).flat(), "refusal", "unknown"));
  problems.push(...(await recreationProblems(api, found)));
  enforce(decided("new-keys-vms", refusedIf(problems.join("\n"))));
  for (const vm of found.filter(({ config }) => config.lock === "backup"))
    await requireUnlocked(api, vm, `the VM of ${vm.node} was not deleted`, log);
  return found;
}

async function recreationProblems(api: ProxmoxApi, vms: readonly Vm[]): Promise<string[]> {
  const problems = vms.map(async ({ node, host, vmId }) => {
    const seen = await observe(() => reuseProblem(clientOf(api, host), vmId));
    const refusal = `the VM of ${node} was not deleted, because`;
    if (!seen.isKnown) return `${refusal} it is unknown whether a new VM can get its ID: ${seen.reason}`;
    return seen.value ? `${refusal} a new VM may not get its ID ${vmId}: ${seen.value}; ${enforcedIdsHint}` : [];
  });
  return (await Promise.all(problems)).flat();
}

/** @throws Error if all VMs still run. Their data is then newer than the backups of an interrupted command */
export async function requireBegunDeletion(machines: Machines): Promise<void> {
  const vms = await requireDeletableVms(machines);
  if (vms.length === 0 || vms.length < machines.vms.length) return;
  const control = new VmControl(await machines.api());
  const running = await Promise.all(vms.map((vm) => control.isRunning(vm)));
  const problem =
    "nothing was deleted, because all its VMs still run, and new backups need all nodes; make them answer, " +
    "or to lose the changes since the last backups, stop the VMs in Proxmox VE";
  enforce(decided("new-keys-resume", running.includes(false) ? allowed : refused(problem)));
}

/** Stops all machines before it deletes the first VM, so that no storage copies data between the remaining ones. */
export async function deleteMachines(machines: Machines): Promise<void> {
  const { cluster, log } = machines;
  const vms = await requireDeletableVms(machines);
  const control = vms.length > 0 ? new VmControl(await machines.api()) : undefined;
  const metal = cluster.nodes.filter(({ name }) => !machines.vms.some((vm) => vm.name === name));
  await Promise.all(vms.map((vm) => control?.cutPower(vm)));
  const tools = await new LiveCluster(cluster).connect();
  await Promise.all(metal.map((node) => reset(node, machines, tools)));
  for (const vm of vms) {
    log(`deleting the VM of ${vm.node}`);
    await control?.api.run("DELETE", `${pathOf(vm)}?purge=1`);
  }
}

async function reset(node: GateNode, { timeoutSeconds, log }: Machines, tools: Tools): Promise<void> {
  const stage = async () => (await findMachine(node, tools))?.status.stage;
  const found = await findMachine(node, tools);
  if (found && found.status.stage !== "maintenance" && found.status.stage !== "resetting") {
    log(`resetting the machine of ${node.name}`);
    // All nodes of the cluster are erased, so it does not matter which one has this address.
    await tools.talosctl.reset({ ...found.at, isUnchecked: true });
  }
  await requireWithin(timeoutSeconds, async () =>
    (await stage()) === "maintenance" ? [] : [await describeMissing(node, tools)],
  );
}
