/**
 * Reports patches that conflict with Orrery's settings for the link that has the node's addresses. Talos only merges
 * entries with the same name, and applies all others to the link together with Orrery's.
 * Source: github.com/siderolabs/talos, v1.13.9: `NetworkDeviceList.Merge` in pkg/machinery/config/types/v1alpha1.
 */
import { isIP } from "node:net";
import type { NodePlan } from "../../../model/facts.ts";
import { canonicalAddress, contains, parseRange } from "../../../model/ranges.ts";
import { machinesOf } from "../../infrastructures.ts";
import { linkName } from "../../nodes/metal-link.ts";
import { isDeletion, isWritten, listAt, type Plain, settingAt } from "../patches/stack-patches.ts";
import type { Check, MachineConfigProblem, Subject } from "./subject.ts";

const configured = "the link that Orrery already configures";

export const nodeLink: Check = (subject) => {
  const { node } = subject;
  if (!node || node.settings.ownLinks) return [];
  const isOwn = (link: Plain) => isLinkOf(node, subject, link);
  return subject.patches.filter(isWritten).flatMap(({ path, content }) => {
    if (content.kind !== undefined) return documentFindings(path, content, isOwn, subject);
    return listAt(content, "machine.network.interfaces").flatMap((link, index) => {
      const place = `${path}.machine.network.interfaces[${index}]`;
      if (isOwn(link)) return isDeletion(link) ? [cutOff(place)] : linkFindings(place, link, node, subject);
      return ["bond", "bridge"].flatMap((kind) => {
        const members = [
          ...listAt<string>(link, `${kind}.interfaces`).map((name) => ({ interface: name })),
          ...listAt(link, `${kind}.deviceSelectors`).map((deviceSelector) => ({ deviceSelector })),
        ];
        return memberFindings(`${place}.${kind}`, kind, link, members, subject);
      });
    });
  });
};

function linkFindings(place: string, link: Plain, node: NodePlan, subject: Subject): MachineConfigProblem[] {
  const { nodeSubnets } = subject.addresses;
  const addresses = listAt<unknown>(link, "addresses").flatMap((cidr, index) => {
    const address = addressIn(cidr);
    const isOther = address !== undefined && !node.addresses.map(canonicalAddress).includes(address);
    const isInSubnet = isOther && nodeSubnets.some((subnet) => contains(parseRange(subnet.cidr), parseRange(address)));
    return isInSubnet ? [secondAddress(`${place}.addresses[${index}]`, node)] : [];
  });
  const routes = listAt(link, "routes").flatMap(({ network, gateway, metric }, index): MachineConfigProblem[] => {
    const address = addressIn(gateway);
    const own = nodeSubnets.find((subnet) => address && isIP(subnet.gateway) === isIP(address))?.gateway;
    const isDefault = [undefined, "", "0.0.0.0/0", "::/0"].includes(network as string);
    if (!isDefault || !own || canonicalAddress(own) === address || (metric ?? 1024) !== 1024) return [];
    const message = `is a second default route with the same metric on ${configured}`;
    return [{ path: `${place}.routes[${index}]`, message, hint: "set network.gateways, or give it another metric" }];
  });
  return [
    ...(link.ignore === true ? [cutOff(`${place}.ignore`)] : []),
    ...(link.dhcp === true ? dhcp(`${place}.dhcp`, node) : []),
    ...vipFindings(`${place}.vip`, settingAt(link, "vip.ip"), subject),
    ...addresses,
    ...routes,
  ];
}

function documentFindings(
  path: string,
  document: Plain,
  isOwn: (link: Plain) => boolean,
  subject: Subject,
): MachineConfigProblem[] {
  const { kind, name, link } = document;
  const node = subject.node as NodePlan;
  if (isDeletion(document)) return [];
  if (kind === "DHCPv4Config" && isOwn({ interface: name })) return dhcp(path, node);
  if (kind === "Layer2VIPConfig" && isOwn({ interface: link })) return vipFindings(`${path}.name`, name, subject);
  if (kind === "LinkConfig" && isOwn({ interface: name })) {
    const addresses = listAt(document, "addresses").map(({ address }) => address);
    const routes = listAt(document, "routes").map((route) => ({ ...route, network: route.destination }));
    return linkFindings(path, { addresses, routes }, node, subject);
  }
  if (kind !== "BondConfig" && kind !== "BridgeConfig") return [];
  const members = listAt<string>(document, "links").map((member) => aliased(member, subject));
  const addresses = listAt(document, "addresses").map(({ address }) => address);
  const parent = { interface: name, addresses };
  return memberFindings(`${path}.links`, kind === "BondConfig" ? "bond" : "bridge", parent, members, subject);
}

/**
 * Resolves a link name to a device selector, if a `LinkAliasConfig` defines the name by one MAC address or for all
 * links.
 */
function aliased(name: string, { documents }: Subject): Plain {
  const alias = documents.find((document) => document.kind === "LinkAliasConfig" && document.name === name);
  const match = String(settingAt(alias, "selector.match")).trim();
  const [, hardwareAddr] = match.match(/^mac\(link\.\w+\) *== *["']([0-9a-f:]+)["']$/i) ?? [];
  if (hardwareAddr) return { deviceSelector: { hardwareAddr } };
  return match === "true" ? { deviceSelector: { physical: true } } : { interface: name };
}

/** Reports a bond or a bridge that contains the port with the node's addresses, or that can contain it. */
function memberFindings(
  path: string,
  kind: string,
  parent: Plain,
  members: Plain[],
  subject: Subject,
): MachineConfigProblem[] {
  const node = subject.node as NodePlan;
  const { metal, macAddress } = node;
  // A VLAN still works on the port of a bridge, but not on that of a bond.
  const port = metal && kind === "bond" ? { ...node, metal: { ...metal, vlanId: undefined } } : node;
  if (members.some((member) => isLinkOf(port, subject, member))) return [enslaved(path, node)];
  if (!metal || members.length === 0 || metal.interface === parent.interface) return [];
  const addresses = listAt<unknown>(parent, "addresses").map(addressIn);
  const hint = `set metal[].interface to ${parent.interface}`;
  const isBelow = metal.interface?.startsWith(`${parent.interface}.`) || metal.isVirtual;
  if (!isBelow && node.addresses.some((address) => addresses.includes(canonicalAddress(address)))) {
    return [{ path, message: "has an address of the node, which Orrery gives to another link", hint }];
  }
  // Which port has the node's MAC address is unknown here, so a bond or bridge that could contain it only gets a
  // warning.
  const isUnused = addresses.length === 0 && parent.dhcp !== true && listAt(parent, "vlans").length === 0;
  const isUnknown = members.some(({ deviceSelector }) => !/Addr/.test(Object.keys(deviceSelector ?? {}).join()));
  if (!macAddress || metal.interface || !isUnused || !isUnknown) return [];
  const message = `cuts the node off if it contains the port ${macAddress}, which has the node's addresses`;
  return [{ path, message, hint: `to move the addresses, ${hint}`, isWarning: true }];
}

function vipFindings(path: string, vip: unknown, { addresses }: Subject): MachineConfigProblem[] {
  const address = addressIn(vip);
  if (address === undefined || address === addressIn(addresses.vip)) return [];
  const message = `competes with the address of the Kubernetes API on ${configured}`;
  return [{ path, value: vip, message, hint: "remove it from the patch and set network.vip" }];
}

function cutOff(path: string): MachineConfigProblem {
  return {
    path,
    message: "removes the node's addresses, so that it could not be reached",
    hint: "remove it from the patch",
  };
}

function enslaved(path: string, { metal }: NodePlan): MachineConfigProblem {
  const hint = metal ? "set its name as metal[].interface" : "use a link of networkDevices";
  return { path, message: "contains the link with the node's addresses, so that it could not be reached", hint };
}

function dhcp(path: string, node: NodePlan): MachineConfigProblem[] {
  if (node.metal?.dhcp) return [];
  return [{ ...secondAddress(path, node), message: `enables DHCP on ${configured} with static addresses` }];
}

function secondAddress(path: string, { metal }: NodePlan): MachineConfigProblem {
  const hint = `the kubelet and etcd can choose the wrong address; set ${metal ? "metal[]" : "overrides.<node>"}.addresses instead`;
  return { path, message: `adds another address of the node subnet to ${configured}`, hint, isWarning: true };
}

function addressIn(value: unknown): string | undefined {
  const [address = ""] = String(value).split("/");
  return isIP(address) && !address.includes("%") ? canonicalAddress(address) : undefined;
}

/** Returns whether an entry certainly selects the link with the node's addresses. */
function isLinkOf(node: NodePlan, { release }: Subject, { interface: name, deviceSelector }: Plain): boolean {
  const { metal, settings } = node;
  // The MAC address of a VLAN or a bond also belongs to a port, which has no addresses.
  const isVirtual = metal?.bond !== undefined || metal?.isVirtual || metal?.interface?.includes(".");
  const macAddress = isVirtual ? undefined : node.macAddress;
  if (metal?.vlanId !== undefined) return name !== undefined && name === linkName(metal);
  if (typeof name === "string") {
    const own = metal ? metal.interface : machinesOf(node).describe(node, release).networkInterface;
    if (name === own || name === `enx${macAddress?.replaceAll(":", "")}`) return true;
    // Without a name and a MAC address, Orrery configures all physical links.
    return metal !== undefined && !own && !macAddress && /^(eth|en[opsx])[a-z0-9]+$/.test(name);
  }
  if (typeof deviceSelector !== "object" || deviceSelector === null) return false;
  const { hardwareAddr, permanentAddr, physical, ...others } = deviceSelector as Plain;
  const pattern = hardwareAddr ?? permanentAddr;
  if (physical === false || isVirtual) return false;
  // If the stack file only names the port, its MAC address is unknown, so only a selector for all links certainly
  // matches.
  if (metal?.interface && !macAddress) return pattern === undefined && Object.keys(others).length === 0;
  if (pattern !== undefined) {
    const expression = String(pattern)
      .replace(/[^0-9a-f:*]/gi, "_")
      .replace(/\*+/g, ".*");
    return new RegExp(`^${expression}$`, "i").test(macAddress ?? "");
  }
  const hasOneLink = metal ? !macAddress : !settings.networkDevices?.length && !settings.pciDevices;
  return Object.keys(others).length === 0 || hasOneLink;
}
