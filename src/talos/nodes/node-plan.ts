import type { ClusterConfig, NodeOverride, SharedConfig } from "../../config/index.ts";
import { hasOtherCni } from "../../config/network-plugin.ts";
import { forAllNodes, type Problem, problemIf, uniqueByPath } from "../../config/problems.ts";
import { storageProblem } from "../../config/shared-rules.ts";
import { either, suggestion } from "../../config/suggest.ts";
import { loopbacks, nodeAsn, withPrefixLength } from "../../model/addressing.ts";
import type { AddressPlan, Deployed, NodePlan } from "../../model/facts.ts";
import { importedVmProblems } from "../../proxmox/vms/imported-vm.ts";
import { homeOf } from "../../proxmox/vms/vm-holds.ts";
import { vmOptionProblems } from "../../proxmox/vms/vm-options.ts";
import { keptProblems } from "../config/kept-problems.ts";
import { patchProblems } from "../config/patches/patch-problems.ts";
import { keptEntryOf } from "../config/patches/stack-patches.ts";
import { sysctlProblems } from "../config/reserved-settings.ts";
import { metalLinkProblems, planMetalLink } from "./metal-link.ts";
import { addressProblems, planNodeAddresses, smallSubnetProblems } from "./node-addresses.ts";
import { sharedDeviceProblems } from "./node-devices.ts";
import { extensionProblems } from "./node-extensions.ts";
import { identifierProblems, macAddressOf, overrideOf, vmIdOf } from "./node-identities.ts";
import { kubeletLabelProblems, taintProblems } from "./node-labels.ts";
import { inRange, type Member, planMembers } from "./node-members.ts";
import {
  controlPlaneHosts,
  placeNode,
  poolHostProblems,
  sharedHostProblems,
  virtualPoolProblems,
} from "./node-placement.ts";
import {
  disksOf,
  mergeSettings,
  overrideKey,
  settingsLayers,
  settingsPlaces,
  sizeProblems,
  sizesOf,
} from "./node-settings.ts";
import { offlineProblems } from "./offline-problems.ts";
import { volumeSizeProblems } from "./volume-sizes.ts";

/**
 * Plans all nodes of a cluster, and returns all problems with paths relative to `orrery:cluster`.
 * @param deployed nodes, which keep their hosts if possible. @default none
 */
export function planNodes(
  config: ClusterConfig,
  shared: SharedConfig,
  addresses: AddressPlan,
  deployed?: Deployed["nodes"],
): { nodes: NodePlan[]; problems: Problem[] } {
  const { members, problems } = planMembers(config, addresses.clusterName, deployed);
  const planes = controlPlaneHosts(members, config, shared.proxmox, deployed);
  const hostOf = ({ name, role }: Member) => (role === "controlplane" ? planes.get(name) : homeOf(deployed?.get(name)));
  // Nodes whose suffix (their number in the cluster) is outside the range of their role are reported, and cannot be
  // planned.
  const planned = members.filter(inRange).map((member) => planNode(member, config, shared, addresses, hostOf(member)));
  const nodes = planned.map(({ node }) => node);
  const virtual = planned.flatMap(({ member, node }) => (node.vm ? [{ member, host: node.vm.host }] : []));
  // An invalid suffix is reported without the problems of derived addresses.
  const numbered = planned.filter(({ member }) => !problems.some(({ path }) => path === member.path));
  problems.push(
    ...planned.flatMap((plan) => plan.problems),
    ...addressProblems(
      addresses,
      numbered.map(({ member, node: { name, role, addresses } }) => {
        const isGiven = member.metal?.addresses ?? overrideOf(config, member).addresses;
        return { name, role, addresses, ...(isGiven ? { path: addressPath(member) } : {}) };
      }),
    ),
    ...virtualPoolProblems(members, shared.proxmox),
    ...poolHostProblems(config, shared.proxmox),
    ...sharedHostProblems(virtual, config, shared.proxmox, deployed),
    ...sharedDeviceProblems(virtual, config, shared.proxmox),
    ...settingsProblems(config, shared, members, addresses),
    ...forAllNodes(nodes, (node) => smallSubnetProblems(config, node)),
    ...extensionProblems(config, shared.releases[config.release]),
    ...volumeSizeProblems(config, nodes),
    ...overrideProblems(config, members),
    ...importedVmProblems(config.overrides),
    ...keptProblems(
      config,
      members.map(({ name }) => name),
    ),
    ...vmOptionProblems(config, shared, nodes),
    ...identifierProblems(config, members.filter(inRange)),
    ...capacityProblems(nodes, addresses),
    ...offlineProblems(config, nodes),
  );
  return { nodes, problems };
}

function planNode(member: Member, config: ClusterConfig, shared: SharedConfig, plan: AddressPlan, preferred?: string) {
  const { name, role, pool, suffix, metal } = member;
  const override = overrideOf(config, member);
  const settings = mergeSettings(...settingsLayers(config, member).map((layer) => layer.settings));
  const given = metal ? metal.addresses : override.addresses;
  const { addresses, problems } = planNodeAddresses(plan, suffix, given, addressPath(member), metal?.role === "worker");
  const placement = metal ? { host: undefined, problems: [] } : placeNode(member, config, shared.proxmox, preferred);
  problems.push(...placement.problems);
  if (metal && plan.bgp && !metal.interface && !metal.bond) {
    const message = `${name} uses BGP, but its network interface is not set`;
    const allowed = 'the name of its network interface, such as "enp1s0"';
    problems.push({ path: member.path.replace(/suffix$/, "interface"), message, allowed });
  }
  const node: NodePlan = {
    name,
    role,
    pool,
    suffix,
    addresses,
    interfaceAddresses: addresses.map((address) => withPrefixLength(plan, address)),
    loopbacks: plan.bgp ? loopbacks(plan, suffix) : [],
    settings,
  };
  if (member.derivedName) node.derivedName = member.derivedName;
  if (member.hostName) node.hostName = member.hostName;
  if (keptEntryOf(config, name)) node.isKept = true;
  if (config.machine.diskEncryption !== "none") node.diskEncryption = config.machine.diskEncryption;
  if ((metal ?? override).offline) node.isOffline = true;
  if (plan.bgp) node.asn = nodeAsn(plan.clusterId, suffix);
  if (metal) {
    if (metal.macAddress) node.macAddress = metal.macAddress;
    const link = planMetalLink(metal, config);
    problems.push(...metalLinkProblems(metal, link, addresses, plan, member.path.replace(/\.suffix$/, "")));
    // A machine that boots from the network only has its DHCP lease, so its IPv4 address is the default for maintenance
    // mode.
    const leased = metal.netboot && addresses.find((address) => !address.includes(":"));
    node.metal = {
      maintenanceAddress: metal.maintenanceAddress ?? (leased || addresses[0]) ?? "",
      ...(metal.netboot ? { netboot: metal.netboot } : {}),
      installDisk: metal.installDisk,
      extensions: metal.extensions ?? [],
      ...(settings.releaseExtensions === false ? { releaseExtensions: false } : {}),
      ...link,
    };
  } else if (placement.host) {
    const { diskGiB: _, ...sizes } = sizesOf(settings, role);
    const { hosts, diskStorage } = shared.proxmox;
    const disks = disksOf(settings, role, hosts[placement.host]?.diskStorage ?? diskStorage);
    node.macAddress = macAddressOf(config, member);
    node.vm = { vmId: vmIdOf(config, member), host: placement.host, ...sizes, disks };
    if (override.imported) node.vm.isImported = true;
    if (override.gpu) node.gpu = override.gpu;
  }
  return { member, node, problems };
}

function addressPath(member: Member): string {
  if (member.metal) return member.path.replace(/suffix$/, "addresses");
  return `overrides.${overrideKey(member)}.addresses`;
}

/** Validates settings where the stack file contains them, so that a problem in common settings is reported once. */
function settingsProblems(
  config: ClusterConfig,
  shared: SharedConfig,
  members: Member[],
  plan: AddressPlan,
): Problem[] {
  const free = {
    hasOtherCni: hasOtherCni(config),
    isIpv4Only: plan.podSubnets.every((cidr) => !cidr.includes(":")),
  };
  const places = settingsPlaces(config, members);
  const patches = [
    ...places.map(({ path, settings }) => ({ path: `${path}.patches`, patches: settings.patches })),
    { path: "machine.patches", patches: config.machine.patches },
    { path: "machine.controlPlanePatches", patches: config.machine.controlPlanePatches },
    { path: "machine.workerPatches", patches: config.machine.workerPatches },
  ];
  return [
    ...places.flatMap(({ path, settings }) =>
      storageProblem(`${path}.storage`, settings.storage, "images", shared.proxmox),
    ),
    ...places.flatMap(({ path, settings }) =>
      (settings.dataDisksGiB ?? []).flatMap((disk, index) =>
        typeof disk !== "object"
          ? []
          : storageProblem(`${path}.dataDisksGiB[${index}].storage`, disk.storage, "images", shared.proxmox),
      ),
    ),
    ...places.flatMap(({ path, settings }) => sysctlProblems(`${path}.sysctls`, settings.sysctls, free)),
    ...kubeletLabelProblems(config, members),
    ...forAllNodes(
      members.filter(({ metal }) => !metal),
      (member) => sizeProblems(config, member),
    ),
    ...uniqueByPath(taintProblems(config, members)),
    ...patches.flatMap(({ path, patches }) =>
      patchProblems(path, patches, { ...free, talos: shared.releases[config.release]?.talos ?? "" }),
    ),
  ];
}

function overrideProblems(config: ClusterConfig, members: Member[]): Problem[] {
  const names = members.map(overrideKey);
  return Object.keys(config.overrides).flatMap((name): Problem | [] => {
    const member = members.find((candidate) => overrideKey(candidate) === name);
    if (member && !member.metal) return [];
    const key = members.find((candidate) => candidate.name === name)?.derivedName;
    if (key)
      return { path: `overrides.${name}`, message: `is the own name of a VM; set its values in overrides.${key}` };
    return {
      path: `overrides.${name}`,
      message: member ? `${name} is bare metal; set its values in metal` : `there is no node called "${name}"`,
      allowed: member ? member.path.replace(/\.suffix$/, "") : either(names),
      hint: member ? undefined : (suggestion(name, names) ?? ownNameHint(config.overrides[name], name)),
    };
  });
}

function ownNameHint(override: NodeOverride | undefined, name: string): string | undefined {
  return override?.vmId === undefined ? undefined : `use the derived name as the key, and set name: ${name} in it`;
}

function capacityProblems(nodes: NodePlan[], plan: AddressPlan): Problem[] {
  return problemIf(nodes.length > plan.maxNodes, {
    path: plan.mode === "external" ? "network.podSubnets" : "workers",
    value: plan.mode === "external" ? plan.podSubnets : nodes.length,
    message: `the cluster has ${nodes.length} nodes, more than the pod ranges support`,
    allowed: `${plan.maxNodes === 1 ? "1 node" : `${plan.maxNodes} nodes`}, each with a /64 or a /24`,
  });
}
