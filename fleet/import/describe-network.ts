/** Derives `network` of a stack file from running nodes. Pure functions. */
import { canonicalAddress, familyOf } from "../../facts/ranges.ts";
import { listAt, type Plain, settingAt } from "../../machines/config/stack-patches.ts";
import { vipOf } from "../../operations/import/link-settings.ts";
import { type NodeLink, nodeLinkOf } from "../../operations/import/node-link.ts";
import { writtenDocuments } from "../../operations/import/other-settings.ts";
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

export const asMetal = "or add --metal, so that Orrery manages the nodes but not their VMs";

/** Returns the nodes with their links and VMs. @throws Error if a stack file cannot describe one of them */
export function locateNodes({ nodes, peers }: DiscoveredCluster, vms: ExistingVm[]): FoundNode[] {
  return nodes.map((node) => {
    const documents = writtenDocuments(node.configuration);
    const main = documents.find(({ kind }) => kind === undefined) ?? {};
    const families = rangesIn(main).serviceSubnets.map(familyOf);
    const link = nodeLinkOf(node.name, node.network, node.internalAddresses, families);
    const [own, peer] = [link.addresses[0]?.address, peers.get(node.name)];
    if (peer && canonicalAddress(peer) !== own) {
      throw new Error(`etcd on ${node.name} uses ${peer}, but Orrery runs etcd on the address of the node, ${own}`);
    }
    const vm = vms.find(({ networks }) => Object.values(networks).some((each) => each.macAddress === link.macAddress));
    if (vm && (vm.networks.net0?.macAddress !== link.macAddress || link.settings.bond || link.settings.vlanId)) {
      throw new Error(
        `${node.name} (VM ${vm.vmId}) does not have its address on net0 itself; move it there, ${asMetal}`,
      );
    }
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
    return { ...node, documents, main, link, vm };
  });
}

/** @param nodes with a control plane first @throws Error if they are not in one network */
export function describeNetwork(nodes: [FoundNode, ...FoundNode[]]): Plain {
  const [first] = nodes;
  const { addresses, mtu } = first.link;
  const attachment = ({ vm }: FoundNode) => ({ bridge: vm?.networks.net0?.bridge, vlanId: vm?.networks.net0?.vlanId });
  const vms = nodes.filter(({ vm }) => vm);
  requireSame(
    vms,
    "bridge or VLAN",
    (node) => Object.values(attachment(node)).filter(Boolean).join(" VLAN "),
    `, ${asMetal}`,
  );
  requireSame(nodes, "MTU", ({ link }) => link.mtu);
  const subnets = Map.groupBy(
    nodes.flatMap((node) => node.link.addresses.map((address) => ({ ...address, node }))),
    ({ subnet }) => subnet,
  );
  for (const [subnet, members] of subnets) {
    const gatewayOf = ({ link }: FoundNode) => link.addresses.find((each) => each.subnet === subnet)?.gateway;
    requireSame(
      members.map(({ node }) => node),
      "gateway",
      gatewayOf,
    );
  }
  const otherSubnets = [...subnets]
    .filter(([cidr]) => !addresses.some(({ subnet }) => subnet === cidr))
    .map(([cidr, [member]]) => ({ cidr, gateway: member?.gateway }));
  const controlPlanes = nodes.filter(({ role }) => role === "controlplane");
  const [vip] = controlPlanes.flatMap(({ documents, link }) => vipOf(documents, link) ?? []);
  const endpoint = String(settingAt(first.main, "cluster.controlPlane.endpoint"));
  const host = vip ?? (controlPlanes.length === 1 ? addresses[0]?.address : undefined);
  const isDerived = endpoint === `https://${host?.includes(":") ? `[${host}]` : host}:6443`;
  return {
    mode: "external",
    ...(addresses.length > 1 ? { primaryFamily: familyOf(addresses[0]?.address ?? "") } : {}),
    ...(vms[0] ? attachment(vms[0]) : {}),
    ...(mtu === 1500 ? {} : { mtu }),
    nodeSubnets: addresses.map(({ subnet }) => subnet),
    gateways: addresses.map(({ gateway }) => gateway),
    ...(otherSubnets.length > 0 ? { otherSubnets } : {}),
    vip,
    // The endpoint is also the issuer of the tokens of all service accounts.
    ...(isDerived ? {} : { endpoint }),
    ...rangesIn(first.main),
  };
}

/** @throws Error if two nodes have different values */
export function requireSame(
  nodes: FoundNode[],
  what: string,
  pick: (node: FoundNode) => unknown,
  otherwise = "",
): void {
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
