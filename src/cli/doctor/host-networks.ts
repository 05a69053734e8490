/** The networks that a host has on its bridges, for `init` and `doctor`. */
import { Address4 } from "ip-address";
import { type HostInterface, mtuOf } from "../../proxmox/vms/vm-changes.ts";
import { type Diagnosis, error, warning } from "./findings.ts";

/** A bridge, with the IPv4 network that its host has on it or on one of its VLANs. */
export interface FoundNetwork {
  bridge: string;
  mtu: number;
  range?: string;
  gateway?: string;
  vlanId?: number;
  isVlanAware?: boolean;
  isIpv6Only?: boolean;
}

export interface Interface extends HostInterface {
  active?: 0 | 1;
  bridge_vlan_aware?: 0 | 1;
  cidr?: string;
  cidr6?: string;
  method?: string;
  method6?: string;
  gateway?: string;
  "vlan-id"?: string | number;
  "vlan-raw-device"?: string;
  ovs_bridge?: string;
  ovs_tag?: string | number;
}

export function networksOf(interfaces: Interface[]): FoundNetwork[] {
  const bridges = interfaces.filter(({ type, active }) => active && /^(bridge|OVSBridge)$/.test(type ?? ""));
  const networks = interfaces.flatMap((each): FoundNetwork | [] => {
    const [parent = "", tag] = each.iface.split(".");
    const bridge = each["vlan-raw-device"] ?? each.ovs_bridge ?? parent;
    const device = bridges.find(({ iface }) => iface === bridge);
    if (!device) return [];
    const mtu = mtuOf(bridge, interfaces);
    const address = each.cidr && Address4.isValid(each.cidr) ? new Address4(each.cidr) : undefined;
    const hasIpv4 = address !== undefined || each.method === "dhcp";
    const hasIpv6 = each.cidr6 !== undefined || /^(auto|dhcp)$/.test(each.method6 ?? "");
    if (!hasIpv4 && !hasIpv6) return bridges.includes(each) ? { bridge, mtu } : [];
    const vlanId = bridges.includes(each)
      ? 0
      : Number(each["vlan-id"] ?? each.ovs_tag ?? tag ?? /^vlan(\d+)$/.exec(parent)?.[1]);
    const range = address && `${address.startAddress().correctForm()}/${address.subnetMask}`;
    const isVlanAware = device.type === "OVSBridge" || Boolean(device.bridge_vlan_aware);
    return {
      bridge,
      mtu,
      range,
      gateway: each.gateway,
      vlanId: vlanId || undefined,
      isVlanAware,
      isIpv6Only: !hasIpv4,
    };
  });
  const rank = ({ gateway, range, isIpv6Only }: FoundNetwork) => (gateway ? 0 : range ? 1 : isIpv6Only ? 2 : 3);
  return networks.sort((a, b) => rank(a) - rank(b) || a.bridge.localeCompare(b.bridge));
}

/** How VMs are connected to a bridge. */
export interface VmLink {
  bridge: string;
  vlanId?: number;
  nodeSubnets?: readonly { cidr: string }[];
}

/**
 * Compares the VLAN of VMs with the VLANs in which their host has addresses. If a VM has a tag on a bridge that is not
 * VLAN aware, Proxmox VE moves that VLAN from the bridge's ports to a new bridge, which disconnects the host from it.
 * Source: github.com/proxmox/pve-common: src/PVE/Network.pm (`tap_plug`, `activate_bridge_vlan`).
 */
export function checkVlan(
  host: string,
  networks: FoundNetwork[],
  { bridge, vlanId, nodeSubnets = [] }: VmLink,
): Diagnosis[] {
  const own = networks.filter((each) => each.bridge === bridge);
  if (vlanId && own.some((each) => each.vlanId === vlanId && !each.isVlanAware)) {
    return [error(`VMs in VLAN ${vlanId} would disconnect ${host} from it`, `make ${bridge} VLAN aware to use it`)];
  }
  const same = own.find(({ range }) => nodeSubnets.some(({ cidr }) => cidr === range));
  if (!same || same.vlanId === vlanId) return [];
  const tag = (id?: number) => (id ? `with the VLAN tag ${id}` : "without a VLAN tag");
  // It is not certain, because a port can carry one VLAN without its tag.
  return [
    warning(
      `${host} has ${same.range} on ${bridge} ${tag(same.vlanId)}, but VMs use it ${tag(vlanId)}`,
      "the VMs and all hosts need the same VLAN tag for this network",
    ),
  ];
}
