import { getContainersLegacy } from "@muhlba91/pulumi-proxmoxve/getContainersLegacy.js";
import { getNodesLegacy } from "@muhlba91/pulumi-proxmoxve/getNodesLegacy.js";
import { getVmsLegacy } from "@muhlba91/pulumi-proxmoxve/getVmsLegacy.js";
import * as pulumi from "@pulumi/pulumi";
import type { Deployed } from "../../model/facts.ts";
import { messageOf } from "../../model/message.ts";
import type { ProxmoxApi } from "../../proxmox/api.ts";
import { clientOf } from "../../proxmox/group-access.ts";
import { ownVm } from "../../proxmox/vms/identify-vms.ts";
import { hiddenGuestReason } from "../../proxmox/vms/vm-id-status.ts";
import type { IdentifiedVms, VmClaim } from "../../proxmox/vms/vm-ownership.ts";
import { type Guest, vmsOf } from "../plan/guards/proxmox/vm-id-conflicts.ts";
import type { ConnectedGroup } from "../proxmox-groups.ts";

/**
 * Reads all VMs and containers from Proxmox VE, one group of hosts (with one API endpoint) at a time. Pulumi's provider
 * can take over an existing VM when it creates one with the same ID, so the IDs must be known first.
 * @param nodes the deployed nodes. If a group's endpoint is down, its nodes' VMs are assumed to exist. @default all
 * endpoints must answer
 * @throws pulumi.RunError with the provider's message if Proxmox is not available
 */
export async function listGuests(groups: readonly ConnectedGroup[], nodes?: Deployed["nodes"]): Promise<Guest[]> {
  const deployed = nodes ? vmsOf({ nodes }) : [];
  const lists = groups.map(async (group) => {
    const isElsewhere = ({ host }: Guest) => groups.some((other) => other !== group && other.hosts.includes(host));
    const own = deployed.filter((vm) => !isElsewhere(vm));
    if (group.silence && !nodes) throw new pulumi.RunError(group.silence);
    if (group.silence) return { guests: own, others: [] };
    // Each group has its own IDs, so a guest with the ID of a node in another group is not that node.
    const otherIds = deployed.filter(isElsewhere).map(({ vmId }) => vmId);
    const found = (await guestsOf(group, own)).filter((guest) => !isElsewhere(guest));
    const others = found.filter(({ vmId }) => otherIds.includes(vmId));
    return { guests: found.filter((guest) => !others.includes(guest)), others };
  });
  const parts = await Promise.all(lists);
  const guests = parts.flatMap((part) => part.guests);
  for (const other of parts.flatMap(({ others }) => others)) {
    const warning = checkCopy(other, deployed, guests);
    if (warning) pulumi.log.warn(warning);
  }
  return guests;
}

/**
 * Returns a warning if a guest of another group is a running copy of a node, such as one on a lost host that has
 * returned.
 * @throws pulumi.RunError if the node's VM was moved to that group, because the VM would otherwise count as deleted
 */
export function checkCopy(other: Guest, deployed: readonly Guest[], guests: readonly Guest[]): string | undefined {
  const node = deployed.find(({ vmId, name }) => vmId === other.vmId && name === other.name);
  if (!node) return undefined;
  const { vmId, name, host } = node;
  if (!guests.some((guest) => guest.vmId === vmId)) {
    throw new pulumi.RunError(
      `VM ${vmId} of ${name} is on ${other.host} instead of ${host}, which has another endpoint; move it back, or delete it if its data is not needed`,
    );
  }
  if (other.isOff) return undefined;
  return `VM ${vmId} on ${other.host} has the ID and the name of ${name} on ${host}; if it is a copy, stop it, because both have the same addresses`;
}

/** Sets `node` on each guest that is proven to be a node's VM. @param seen undefined if Proxmox VE does not answer */
export function withNodes(guests: readonly Guest[], claims: readonly VmClaim[], seen?: IdentifiedVms): Guest[] {
  return guests.map((guest) => {
    const { vmId, host } = guest;
    const claim = seen && claims.find((each) => each.vmId === vmId && ownVm(seen, { ...each, host }));
    return claim ? { ...guest, node: claim.name } : guest;
  });
}

/**
 * Lists the guests of one group of hosts, and adds the deployed VMs on offline hosts, which Pulumi's provider omits.
 */
async function guestsOf({ provider }: ConnectedGroup, deployed: Guest[]): Promise<Guest[]> {
  try {
    const [{ vms }, { containers }] = await Promise.all([
      getVmsLegacy({}, { provider }),
      getContainersLegacy({}, { provider }),
    ]);
    const missing = deployed.filter(({ vmId }) => !vms.some((vm) => vm.vmId === vmId));
    const hosts = missing.length > 0 ? await getNodesLegacy({ provider }) : undefined;
    return [
      ...missing.filter(({ host }) => hosts?.onlines[hosts.names.indexOf(host)] === false),
      ...vms.map(
        ({ vmId, name, nodeName, tags, status, template }): Guest => ({
          ...{ kind: "VM", vmId, name, host: nodeName, tags },
          ...(status === "stopped" ? { isOff: true } : {}),
          ...(template ? { isTemplate: true } : {}),
        }),
      ),
      ...containers.map(({ vmId, name, nodeName }): Guest => ({ kind: "container", vmId, name, host: nodeName })),
    ];
  } catch (error) {
    throw new pulumi.RunError(messageOf(error));
  }
}

/** Returns the deployed VMs that might exist unlisted, because credentials without `VM.Audit` see no guests. */
export async function hiddenVms(api: Pick<ProxmoxApi, "call">, deployed: Pick<Deployed, "nodes">): Promise<Guest[]> {
  const found = vmsOf(deployed).map(async (vm) =>
    (await hiddenGuestReason(clientOf(api, vm.host), vm.vmId)) === undefined ? [] : [vm],
  );
  return (await Promise.all(found)).flat();
}
