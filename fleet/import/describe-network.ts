/** Derives `network` of a stack file from running nodes. Pure functions. */

import { bridgeOn, type ProxmoxServer } from "../../config/host-groups.ts";
import { canonicalAddress, familyOf, nthAddress, parseRange } from "../../facts/ranges.ts";
import { listAt, type Plain, settingAt } from "../../machines/config/stack-patches.ts";
import { writtenDocuments } from "../../operations/import/differences.ts";
import { hasOtherLinkSettings, vipOf } from "../../operations/import/link-settings.ts";
import { hasSparePorts, type NodeLink, nodeLinkOf } from "../../operations/import/node-link.ts";
import type { NodeDetails } from "../../operations/import/running-node.ts";
import type { DiscoveredCluster } from "../../operations/import/survey.ts";
import type { ExistingVm } from "./existing-vms.ts";

export interface FoundNode extends NodeDetails {
  documents: Plain[];
  main: Plain;
  link: NodeLink;
  /** Undefined for bare metal. */
  vm?: ExistingVm;
}

/** Value of `network`. */
export interface Network extends Plain {
  mtu?: number;
  nodeSubnets: string[];
  gateways: string[];
  otherSubnets?: { cidr: string; gateway: string }[];
  podSubnets: string[];
  serviceSubnets: string[];
}

export const asMetal = "or add --metal, so that Orrery manages the nodes but not their VMs";

/** Returns the nodes with their links and VMs. @throws Error if a stack file cannot describe one of them */
export function locateNodes({ nodes, peers }: DiscoveredCluster, vms: ExistingVm[]): FoundNode[] {
  const found = nodes.map((node) => {
    const documents = writtenDocuments(node.configuration);
    const main = documents.find(({ kind }) => kind === undefined) ?? {};
    const families = rangesIn(main).serviceSubnets.map(familyOf);
    const ranges = listAt<string>(main, "machine.kubelet.nodeIP.validSubnets");
    const link = nodeLinkOf(node.name, node.network, node.internalAddresses, families, ranges);
    const [own, peer] = [link.addresses[0]?.address, peers.get(node.name)];
    if (peer && canonicalAddress(peer) !== own) {
      throw new Error(`etcd on ${node.name} uses ${peer}, but Orrery runs etcd on the address of the node, ${own}`);
    }
    const vm = vms.find((each) => deviceOf(each, link));
    const missing = Object.keys(vm?.networks ?? {}).findIndex((_, index) => !vm?.networks[`net${index}`]);
    if (missing >= 0) {
      throw new Error(
        `${node.name} (VM ${vm?.vmId}) has no net${missing}, but a later network device, so the Proxmox provider would add one; ` +
          `number its devices without a gap, ${asMetal}`,
      );
    }
    if (!vm && !["metal", "container"].includes(node.image.platform)) {
      throw new Error(
        `${node.name} is installed for the platform ${node.image.platform}, and could lose its address with the image for bare metal; ` +
          "import it as a VM: without --metal, and with a token that sees it on a host of Pulumi.shared.yaml",
      );
    }
    return { ...node, schematic: node.image.schematic, documents, main, link, vm };
  });
  // A family that the link of any node lacks is only one of pods and services.
  const count = Math.min(...found.map(({ link }) => link.addresses.length));
  return found.map((node) => ({ ...node, link: { ...node.link, addresses: node.link.addresses.slice(0, count) } }));
}

/** @param nodes with a control plane first @throws Error if they are not in one network */
export function describeNetwork(
  nodes: [FoundNode, ...FoundNode[]],
  proxmox: ProxmoxServer,
): { network: Network; warnings: string[] } {
  const [first] = nodes;
  const { addresses, mtu } = first.link;
  const vms = nodes.filter(({ vm }) => vm);
  // Hosts can have their own names for the bridge of the cluster.
  const renamed = Object.values(proxmox.hosts ?? {}).flatMap(({ bridge }) =>
    typeof bridge === "object" ? Object.keys(bridge) : [],
  );
  const common = [...vms.flatMap(({ vm, link }) => deviceOf(vm, link)?.bridge ?? []), ...renamed].find((name) =>
    vms.every(({ vm, link }) => bridgeOn(proxmox, vm?.host ?? "", name) === deviceOf(vm, link)?.bridge),
  );
  const attachment = ({ vm, link }: FoundNode) => {
    const { bridge, vlanId } = deviceOf(vm, link) ?? {};
    return { bridge: common ?? bridge, vlanId };
  };
  requireSame(
    vms,
    "bridge or VLAN",
    (node) => Object.values(attachment(node)).filter(Boolean).join(" VLAN "),
    `, ${asMetal}`,
  );
  const all = nodes.flatMap(({ link }) => link.addresses);
  const warnings: string[] = [];
  const subnets = [...Map.groupBy(all, ({ subnet }) => subnet)].map(([cidr, members]) => {
    const known = members.find(({ gateway }) => gateway)?.gateway;
    if (known) return { cidr, gateway: known };
    const candidates = [0, ...members].map((_, index) => nthAddress(parseRange(cidr), index + 1));
    const gateway = candidates.find((each) => !members.some(({ address }) => address === each)) ?? "";
    warnings.push(
      `no node has a gateway in ${cidr}, so the stack file names ${gateway}; correct it before you add a node without ownLinks`,
    );
    return { cidr, gateway };
  });
  const otherSubnets = subnets.slice(addresses.length);
  const controlPlanes = nodes.filter(({ role }) => role === "controlplane");
  const [vip] = controlPlanes.flatMap(({ documents, link }) => vipOf(documents, link) ?? []);
  const endpoint = String(settingAt(first.main, "cluster.controlPlane.endpoint"));
  const host = vip ?? (controlPlanes.length === 1 ? addresses[0]?.address : undefined);
  const isDerived = endpoint === `https://${host?.includes(":") ? `[${host}]` : host}:6443`;
  const network = {
    mode: "external",
    ...(addresses.length > 1 ? { primaryFamily: familyOf(addresses[0]?.address ?? "") } : {}),
    ...(vms[0] ? attachment(vms[0]) : {}),
    ...(mtu === 1500 ? {} : { mtu }),
    nodeSubnets: addresses.map(({ subnet }) => subnet),
    gateways: subnets.slice(0, addresses.length).map(({ gateway }) => gateway),
    ...(otherSubnets.length > 0 ? { otherSubnets } : {}),
    vip,
    // The endpoint is also the issuer of the tokens of all service accounts.
    ...(isDerived ? {} : { endpoint }),
    ...rangesIn(first.main),
  };
  return { network, warnings };
}

/** Returns whether the links of a node must stay in its patches, because Orrery would configure them differently. */
export function needsOwnLinks({ documents, link, vm, network: status }: FoundNode, network: Network): boolean {
  const gateways = [...network.gateways, ...(network.otherSubnets ?? []).map(({ gateway }) => gateway)];
  const { bond, vlanId } = link.settings;
  return (
    !link.isSimple ||
    link.mtu !== (network.mtu ?? 1500) ||
    link.addresses.some(({ gateway = "" }) => !gateways.includes(gateway)) ||
    (vm !== undefined && (deviceOf(vm, link) !== vm.networks.net0 || Boolean(bond ?? vlanId))) ||
    hasOtherLinkSettings(documents, link, hasSparePorts(status, link))
  );
}

function deviceOf(vm: ExistingVm | undefined, { macAddress, portAddress }: NodeLink) {
  return Object.values(vm?.networks ?? {}).find((device) => [macAddress, portAddress].includes(device.macAddress));
}

/** @throws Error if two nodes have different values */
function requireSame(nodes: FoundNode[], what: string, pick: (node: FoundNode) => unknown, otherwise = ""): void {
  const [first] = nodes;
  const other = first && nodes.find((node) => pick(node) !== pick(first));
  if (!other) return;
  throw new Error(
    `the ${what} of ${other.name} (${pick(other)}) differs from that of ${first.name} (${pick(first)}), and a stack file has only one; give both the same${otherwise}`,
  );
}

/** Source of the defaults: github.com/siderolabs/talos, pkg/machinery/constants. */
function rangesIn(main: Plain): Record<"podSubnets" | "serviceSubnets", string[]> {
  const ranges = (key: string, usual: string) => {
    const given = listAt<string>(main, `cluster.network.${key}`);
    return given.length > 0 ? given : [usual];
  };
  return {
    podSubnets: ranges("podSubnets", "10.244.0.0/16"),
    serviceSubnets: ranges("serviceSubnets", "10.96.0.0/12"),
  };
}
