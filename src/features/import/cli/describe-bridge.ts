/** Derives `network.bridge` and `network.vlanId` of a stack file from the VMs of running nodes. */
import { bridgeOn, type ProxmoxServer } from "../../../config/host-groups.ts";
import { type FoundNode, importAsMetalHint, vmDeviceOf } from "./found-nodes.ts";

interface Attachment {
  bridge?: string;
  vlanId?: number;
}

/** Returns no settings for bare metal. @throws Error if the VMs use different bridges or VLANs */
export function describeBridge(nodes: FoundNode[], proxmox: ProxmoxServer): Attachment {
  const vmNodes = nodes.filter(({ vm }) => vm);
  const [first] = vmNodes;
  if (!first) return {};

  const commonName = commonBridgeName(vmNodes, proxmox);
  const attachmentOf = (node: FoundNode): Attachment => {
    const device = vmDeviceOf(node);
    return { bridge: commonName ?? device?.bridge, vlanId: device?.vlanId };
  };
  const expected = label(attachmentOf(first));
  for (const node of vmNodes) {
    const actual = label(attachmentOf(node));
    if (actual === expected) continue;
    throw new Error(
      `the bridge or VLAN of ${node.name} (${actual}) differs from that of ${first.name} (${expected}), ` +
        `and a stack file has only one; give both the same, ${importAsMetalHint}`,
    );
  }
  return attachmentOf(first);
}

/**
 * A host can map the bridge of a stack file to another one, with `proxmox.hosts.<host>.bridge`.
 * Returns a name that each host maps to the bridge that its VMs use.
 */
function commonBridgeName(vmNodes: FoundNode[], proxmox: ProxmoxServer): string | undefined {
  const usedNames = vmNodes.flatMap((node) => vmDeviceOf(node)?.bridge ?? []);
  const mappedNames = Object.values(proxmox.hosts ?? {}).flatMap(({ bridge }) =>
    typeof bridge === "object" ? Object.keys(bridge) : [],
  );
  return [...usedNames, ...mappedNames].find((name) =>
    vmNodes.every((node) => bridgeOn(proxmox, node.vm?.host ?? "", name) === vmDeviceOf(node)?.bridge),
  );
}

/** Returns a text such as `vmbr0 VLAN 20`. */
function label({ bridge, vlanId }: Attachment): string {
  return [bridge, vlanId].filter(Boolean).join(" VLAN ");
}
