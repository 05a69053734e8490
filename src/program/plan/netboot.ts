/**
 * Plans the bare-metal machines that Tinkerbell boots: those of the cluster itself, and those of other stacks. Pure
 * functions.
 */

import { installedMachine } from "../../../components/talos-image/image-plan.ts";
import { schematicId, schematicOf } from "../../../components/talos-image/schematic.ts";
import type { AddonPlan } from "../../addons/addon.ts";
import { isChosen } from "../../addons/plan/addon-selection.ts";
import { catalogue } from "../../catalogue/index.ts";
import { hardwareOf, type NetbootMachine } from "../../catalogue/tinkerbell/hardware.ts";
import { type ClusterConfig, type Problem, problemIf, type SharedConfig, stackFileName } from "../../config/index.ts";
import { netbootServers } from "../../config/netboot.ts";
import { valueAt } from "../../config/schema-tree.ts";
import { subnetOf } from "../../model/addressing.ts";
import { describeSetting } from "../../model/answers.ts";
import type { ClusterFacts, NodePlan } from "../../model/facts.ts";
import { canonicalAddress, familyOf, parseRange } from "../../model/ranges.ts";
import { nodesForPods, podsOnControlPlanes } from "../../model/scheduling.ts";
import { resolverOf } from "../../talos/config/network/node-network.ts";
import { machineOf } from "./images/variants.ts";

interface Cluster {
  facts: ClusterFacts;
  config: ClusterConfig;
  shared: SharedConfig;
}

type Clusters = Readonly<Record<string, ClusterConfig>>;

/**
 * Adds a Tinkerbell `Hardware` object for each machine whose `netboot` names this stack.
 * @param planOther plans another stack; undefined if that is impossible
 */
export function withNetbootMachines(
  stack: string,
  own: Cluster & { addons: AddonPlan[] },
  clusters: Clusters,
  planOther: (stack: string) => Cluster | undefined,
): AddonPlan[] {
  return own.addons.map((addon) => {
    if (addon.name !== "tinkerbell") return addon;
    const others = Object.keys(clusters).filter((other) => netbootServers(other, clusters).includes(stack));
    const machines = [own, ...others.sort().flatMap((other) => planOther(other) ?? [])].flatMap((cluster) =>
      cluster.facts.nodes
        .filter(({ metal }) => metal?.netboot === stack)
        .flatMap((node) => netbootMachine(cluster, node, assignsAddresses(own.config)) ?? []),
    );
    const hardware = machines.map((machine) => hardwareOf(machine, addon.namespace.name));
    const { objects, template } = addon;
    return {
      ...addon,
      objects: [...objects, ...hardware],
      ...(template ? { template: { ...template, objects: [...template.objects, ...hardware] } } : {}),
    };
  });
}

/** Returns undefined for a machine with problems, which its own stack reports. */
function netbootMachine(cluster: Cluster, node: NodePlan, isLeased: boolean): NetbootMachine | undefined {
  const { name, release, addresses } = cluster.facts;
  const [address, { macAddress }] = [ipv4Of(node), node];
  if (release.image.source !== "factory" || !macAddress || !address) return undefined;
  const { host, origin } = new URL(release.image.url);
  // The public factory has its own host for iPXE. Source: `talos_image_factory_urls` of the Talos provider.
  const factory = host === "factory.talos.dev" ? `https://pxe.${host}` : origin;
  const schematic = schematicId(schematicOf(release, installedMachine(release, node)));
  const { cidr, gateway } = subnetOf(addresses, address);
  const lease = { address, netmask: netmaskOf(cidr), gateway, nameServers: nameServersOf(cluster) };
  const scriptUrl = `${factory}/pxe/${schematic}/${release.talos}/metal-`;
  return { cluster: name, node: node.name, macAddress, scriptUrl, ...(isLeased ? { lease } : {}) };
}

/** Returns the problems of a cluster's machines, with paths below `orrery:cluster`. */
export function netbootProblems(stack: string, cluster: Cluster, clusters: Clusters): Problem[] {
  return cluster.facts.nodes.flatMap((node): Problem[] => {
    const { machine, path } = machineOf(cluster.config, node) ?? {};
    if (!machine?.netboot) return [];
    const server = clusters[machine.netboot];
    const isLeased = server !== undefined && assignsAddresses(server);
    const [refusal] = [
      ...machineRefusals(cluster, node),
      ...(machine.netboot === stack ? ownRefusals(cluster, node) : []),
      ...(server && !catalogue().some((addon) => addon.name === "tinkerbell" && isChosen(addon, server))
        ? [["has no Tinkerbell", `enable addons.tinkerbell in ${stackFileName(machine.netboot)}`]]
        : []),
      ...(isLeased ? leaseRefusals(cluster, node, stackFileName(machine.netboot)) : []),
    ];
    const [message = "", hint] = refusal ?? [];
    return problemIf(refusal, { path: `${path}.netboot`, value: machine.netboot, message, hint });
  });
}

type Refusal = [message: string, hint: string];

const fromImage = "remove it, and boot the machine from its image";

function refusalIf(condition: unknown, ...refusal: Refusal): Refusal[] {
  return condition ? [refusal] : [];
}

function machineRefusals({ facts }: Cluster, node: NodePlan): Refusal[] {
  return [
    ...refusalIf(!node.macAddress, "needs the MAC address of the port that boots", "set macAddress"),
    ...refusalIf(!ipv4Of(node), "needs an IPv4 node subnet, because Tinkerbell has no DHCPv6", fromImage),
    ...refusalIf(
      facts.release.image.source !== "factory",
      `needs an Image Factory, but the imager builds the images of release "${facts.releaseName}"`,
      "use a release with image.source factory",
    ),
    ...refusalIf(
      node.image?.secureBoot,
      "is not available with Secure Boot: Tinkerbell's iPXE is not signed",
      fromImage,
    ),
    ...refusalIf(node.image?.overlay, "is not available for a board with an overlay", fromImage),
  ];
}

/**
 * Checks a machine that boots from its own cluster's Tinkerbell. Add-ons are only installed once the control plane
 * runs, and Tinkerbell's pods need a node.
 */
function ownRefusals({ facts }: Cluster, node: NodePlan): Refusal[] {
  const onAll = podsOnControlPlanes(facts.podsOnControlPlanes, facts.nodes);
  const first = facts.nodes.filter(
    ({ role, metal }) => metal?.netboot !== node.metal?.netboot && (onAll || role === "worker"),
  );
  return [
    ...refusalIf(
      node.role === "controlplane",
      "cannot be the machine's own stack, because control plane nodes are installed before Tinkerbell",
      `name another stack, or ${fromImage}`,
    ),
    ...refusalIf(
      nodesForPods({ nodes: first, podsOnControlPlanes: true }) === 0,
      "leaves no node for Tinkerbell, because all nodes that accept pods wait for it",
      `set ${describeSetting("machine.scheduleOnControlPlanes", true)}, or boot one worker from its image`,
    ),
  ];
}

function leaseRefusals(cluster: Cluster, node: NodePlan, file: string): Refusal[] {
  const { maintenanceAddress = "", vlanId, dhcp } = node.metal ?? {};
  const asProxy = `use your own DHCP server, and set addons.tinkerbell.settings.dhcp to proxy in ${file}`;
  return [
    ...refusalIf(vlanId, `would lease an address of VLAN ${vlanId} to the firmware, which boots untagged`, asProxy),
    ...refusalIf(dhcp, "would make the running node depend on Tinkerbell's leases", `remove dhcp, or ${asProxy}`),
    ...refusalIf(
      ipv4Of(node) && canonicalAddress(maintenanceAddress) !== ipv4Of(node),
      `leases ${ipv4Of(node)} to the machine, not ${maintenanceAddress}`,
      "remove maintenanceAddress",
    ),
    ...refusalIf(
      nameServersOf(cluster).length === 0,
      "needs an IPv4 DNS server, with which the machine finds the Image Factory",
      "add one to machine.dnsServers",
    ),
  ];
}

function assignsAddresses({ addons }: ClusterConfig): boolean {
  return valueAt(addons, ["tinkerbell", "settings", "dhcp"]) === "reservation";
}

function ipv4Of({ addresses }: NodePlan): string | undefined {
  return addresses.find((address) => familyOf(address) === "ipv4");
}

function nameServersOf(cluster: Cluster): string[] {
  return resolverOf({ ...cluster, requirements: [] }).nameservers.filter((server) => familyOf(server) === "ipv4");
}

function netmaskOf(cidr: string): string {
  const { first, last } = parseRange(cidr);
  return [24n, 16n, 8n, 0n].map((shift) => (~(last - first) >> shift) & 255n).join(".");
}
