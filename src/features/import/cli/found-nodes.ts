/** Finds the link and the VM of each running node, and refuses nodes that a stack file cannot describe. */

import { canonicalAddress, familyOf } from "../../../model/ranges.ts";
import { type NodeLink, nodeLinkOf } from "../../../operations/observed/node-link.ts";
import { listAt, type Plain } from "../../../talos/config/patches/stack-patches.ts";
import { writtenDocuments } from "../operations/differences.ts";
import type { NodeDetails } from "../operations/running-node.ts";
import type { DiscoveredCluster } from "../operations/survey.ts";
import type { ExistingVm } from "./existing-vms.ts";

export interface FoundNode extends NodeDetails {
  /** All documents of its machine configuration. */
  documents: Plain[];
  /** The document with the keys `machine` and `cluster`. */
  main: Plain;
  /** The link that has the node's addresses in Kubernetes. */
  link: NodeLink;
  /** Undefined for bare metal. */
  vm?: ExistingVm;
}

export const importAsMetalHint = "or add --metal, so that Orrery manages the nodes but not their VMs";

/** @throws Error if a stack file cannot describe one of the nodes */
export function locateNodes({ nodes, peers }: DiscoveredCluster, vms: ExistingVm[]): FoundNode[] {
  const found = nodes.map((details) => {
    const node = locateNode(details, vms);
    requireEtcdOnNodeAddress(node, peers.get(node.name));
    if (node.vm) requireConsecutiveDevices(node.name, node.vm);
    else requireMetalPlatform(node);
    return node;
  });
  return withCommonFamilies(found);
}

/** Returns the VM's network device that carries the link; undefined for bare metal, or for another node's VM. */
export function vmDeviceOf({ vm, link }: Pick<FoundNode, "vm" | "link">): ExistingVm["networks"][string] | undefined {
  const macAddresses = [link.macAddress, link.portAddress];
  return Object.values(vm?.networks ?? {}).find((device) => macAddresses.includes(device.macAddress));
}

/** Source of the defaults: github.com/siderolabs/talos, pkg/machinery/constants. */
export function podAndServiceSubnets(main: Plain): Record<"podSubnets" | "serviceSubnets", string[]> {
  const pods = listAt<string>(main, "cluster.network.podSubnets");
  const services = listAt<string>(main, "cluster.network.serviceSubnets");
  return {
    podSubnets: pods.length > 0 ? pods : ["10.244.0.0/16"],
    serviceSubnets: services.length > 0 ? services : ["10.96.0.0/12"],
  };
}

function locateNode(node: DiscoveredCluster["nodes"][number], vms: ExistingVm[]): FoundNode {
  const documents = writtenDocuments(node.configuration);
  const main = documents.find(({ kind }) => kind === undefined) ?? {};
  const families = podAndServiceSubnets(main).serviceSubnets.map(familyOf);
  const kubeletSubnets = listAt<string>(main, "machine.kubelet.nodeIP.validSubnets");
  const link = nodeLinkOf(node.name, node.network, node.internalAddresses, families, kubeletSubnets);
  const vm = vms.find((candidate) => vmDeviceOf({ vm: candidate, link }));
  return { ...node, schematic: node.image.schematic, documents, main, link, vm };
}

/** @param etcdAddress undefined if the node is not a member of etcd */
function requireEtcdOnNodeAddress({ name, link }: FoundNode, etcdAddress: string | undefined): void {
  const nodeAddress = link.addresses[0]?.address;
  if (!etcdAddress || canonicalAddress(etcdAddress) === nodeAddress) return;
  throw new Error(
    `etcd on ${name} uses ${etcdAddress}, but Orrery runs etcd on the address of the node, ${nodeAddress}`,
  );
}

function requireConsecutiveDevices(node: string, { vmId, networks }: ExistingVm): void {
  const expected = Object.keys(networks).map((_, index) => `net${index}`);
  const missing = expected.find((device) => !networks[device]);
  if (!missing) return;
  throw new Error(
    `${node} (VM ${vmId}) has no ${missing}, but a later network device, so the Proxmox provider would add one; ` +
      `number its devices without a gap, ${importAsMetalHint}`,
  );
}

export function isMetalPlatform({ image }: NodeDetails): boolean {
  return ["metal", "container"].includes(image.platform);
}

function requireMetalPlatform(node: FoundNode): void {
  const { name, image } = node;
  if (isMetalPlatform(node)) return;
  throw new Error(
    `${name} is installed for the platform ${image.platform}, and could lose its address with the image for bare metal; ` +
      "import it as a VM: without --metal, and with a token that sees it on a host of Pulumi.shared.yaml",
  );
}

/** Drops the second IP family of the links unless every node has it. Only pods and services are then dual-stack. */
function withCommonFamilies(nodes: FoundNode[]): FoundNode[] {
  const families = Math.min(...nodes.map(({ link }) => link.addresses.length));
  return nodes.map((node) => ({ ...node, link: { ...node.link, addresses: node.link.addresses.slice(0, families) } }));
}
