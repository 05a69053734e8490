/** Finds problems of a plan that only the running nodes can show. They are only queried if the plan requires it. */

import { type Problem, problemIf } from "../../../config/index.ts";
import type { Deployed, NodePlan } from "../../../model/facts.ts";
import type { Finding } from "../../../model/findings.ts";
import { onlineNodes } from "../../../model/offline.ts";
import { classifyNodes } from "../../../operations/observed/deployed-nodes.ts";
import type { GroupProvider } from "../../../proxmox/group-providers.ts";
import type { UnfinishedVm } from "../../../proxmox/leftovers.ts";
import { reassignedDiskNote } from "../../../talos/config/disk-key.ts";
import { overrideKey } from "../../../talos/nodes/node-settings.ts";
import { type Guest, unknownVms, wrongBackendHint } from "../../plan/guards/proxmox/vm-id-conflicts.ts";
import { settingsRefusal } from "../../plan/guards/settings/settings-verdict.ts";
import type { ClusterPlan } from "../../plan/plan.ts";

/**
 * Checks the VMs of planned nodes that exist, but are not in the state. An unconfigured VM is the leftover of an
 * interrupted `up`, and is created again unless its disks can have data. A VM that rejects the cluster's credentials is
 * refused.
 * @param start starts a VM that is off; undefined in a preview
 * @param groups of hosts. @default all hosts have the same endpoint
 * @returns the findings, and those leftovers
 */
export async function checkRunningNodes(
  stack: string,
  { facts: { nodes, release }, config }: ClusterPlan,
  deployed: Deployed,
  guests: Guest[],
  start: ((vm: UnfinishedVm) => Promise<void>) | undefined,
  groups: readonly GroupProvider[] = [],
): Promise<{ findings: Finding[]; unfinished: UnfinishedVm[] }> {
  const unknown = unknownVms(onlineNodes(nodes), guests, deployed);
  if (unknown.length === 0) return { findings: [], unfinished: [] };
  const vms = guests.flatMap((guest) => {
    const node = unknown.find(({ name, vm }) => name === guest.node && vm?.vmId === guest.vmId);
    return node ? { ...guest, name: node.name } : [];
  });
  const off = vms.filter(({ isOff }) => isOff);
  const misplaced = otherGroupProblems(unknown, off, groups);
  if (misplaced.length > 0) return { findings: settingsRefusal(stack, misplaced), unfinished: [] };
  // A preview starts no VM, and cannot ask one that is off.
  const asked = start ? unknown : unknown.filter(({ name }) => !off.some((vm) => vm.name === name));
  const found = await classifyNodes(release.talos, deployed, asked, start && (() => Promise.all(off.map(start))));
  if (!found) return { findings: [], unfinished: [] };
  const { foreign, stages } = found;
  const unfinished = vms.filter(({ name }) => (stages.get(name) ?? "maintenance") === "maintenance");
  // Find the VMs that stay. `up` only deletes one unfinished VM for each node, on whichever host it is.
  const staying = vms.filter(
    (vm) => !unfinished.includes(vm) || vms.some((other) => other !== vm && other.name === vm.name),
  );
  // Only nodes of a running cluster have ever had data. A node without a configuration can still have it on its other disks.
  const withData = deployed.isBootstrapped
    ? unfinished.filter(({ name }) => unknown.some((node) => node.name === name && (node.vm?.disks.length ?? 0) > 1))
    : [];
  const dataNames = withData.map(({ name, vmId, host }) => `${name}: VM ${vmId} on ${host}`).join(", ");
  const problems = [
    ...(foreign.length === 0 ? otherGroupProblems(unknown, staying, groups) : []),
    ...problemIf(foreign.length > 0, {
      path: "",
      message: `VMs of this cluster exist that the state of its stack does not have, and they do not accept its credentials (${foreign.join(", ")}): wrong backend?`,
      hint: wrongBackendHint(),
    }),
    ...problemIf(withData.length > 0, {
      path: "",
      message: `VMs without a configuration exist that the state does not have, and their data disks can contain data (${dataNames})`,
      hint: `to keep the data, first reassign those disks to another VM in Proxmox VE${reassignedDiskNote(config.machine.diskEncryption)}; delete the VMs on their hosts, then run \`up\` again`,
    }),
  ];
  if (problems.length > 0) return { findings: settingsRefusal(stack, problems), unfinished: [] };
  return { findings: [], unfinished: unfinished.map(({ name, vmId, host }) => ({ name, vmId, host })) };
}

/**
 * Refuses to create a VM that already exists behind another Proxmox VE endpoint. The planned endpoint would accept the
 * VM ID, so two VMs would have the node's addresses.
 */
function otherGroupProblems(nodes: NodePlan[], vms: Guest[], groups: readonly GroupProvider[]): Problem[] {
  return nodes.flatMap((node) => {
    const planned = node.vm?.host ?? "";
    const others = groups.flatMap(({ hosts }) => (hosts.includes(planned) ? [] : hosts));
    return vms
      .filter(({ name, host }) => name === node.name && others.includes(host))
      .map(({ vmId, host }) => ({
        path: `overrides.${overrideKey(node)}.host`,
        message: `${node.name} would be created on ${planned}, but its VM ${vmId} exists on ${host}, which has another endpoint`,
        hint: `set it to ${host}, or delete that VM if its data is not needed`,
      }));
  });
}
