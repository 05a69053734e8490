/** Compares the links in a node's configuration with what the keys of a stack file can set. Pure functions. */
import { isIP } from "node:net";
import { canonicalAddress } from "../../../model/ranges.ts";
import type { NodeLink } from "../../../operations/observed/node-link.ts";
import { listAt, type Plain, settingAt } from "../../../talos/config/patches/stack-patches.ts";

const linkKinds = /^(Link|LinkAlias|DummyLink|Bond|Bridge|VLAN|VRF|Wireguard|DHCPv[46]|Layer2VIP|HCloudVIP)Config$/;

/** Keys that Orrery sets itself, in an entry of `machine.network.interfaces` or in a document. */
const knownKeys =
  `interface deviceSelector dhcp vip mtu vlanId bond vlans addresses routes mode interfaces deviceSelectors
  apiVersion kind name up links bondMode parent vlanID`.split(/\s+/);

/** @param name path of a setting, or the kind of a document */
export function isLinkSetting(name: string): boolean {
  return name === "machine.network.interfaces" || linkKinds.test(name);
}

/** Returns the virtual address of the control planes on the node's link. */
export function vipOf(documents: Plain[], link: NodeLink): string | undefined {
  const own = interfacesIn(documents).filter((entry) => isOwn(entry, link));
  const ofEntries = own.flatMap((entry) => withAddresses(entry, link)).map((part) => settingAt(part, "vip.ip"));
  const ofDocuments = documents.filter((each) => isOwnVip(each, link)).map(({ name }) => name);
  const [vip] = [...ofEntries, ...ofDocuments].filter((value) => typeof value === "string" && isIP(value));
  return vip === undefined ? undefined : canonicalAddress(String(vip));
}

/**
 * Returns whether a configuration has more than Orrery would write for the node's link: another link, address, route or option.
 * @param hasSparePorts whether the node has unused ports. Talos starts DHCP on them unless a document configures a link
 */
export function hasOtherLinkSettings(documents: Plain[], link: NodeLink, hasSparePorts: boolean): boolean {
  const ofLinks = documents.filter(({ kind }) => linkKinds.test(String(kind)) && kind !== "LinkAliasConfig");
  const others = ofLinks.filter((document) => !isOwnVip(document, link));
  const isOfLink = ({ kind, name }: Plain) =>
    /^(Link|Bond|VLAN|DHCPv4)Config$/.test(String(kind)) && link.names.includes(String(name));
  return (
    (others.length > 0 && hasSparePorts) ||
    ofLinks.length - others.length > 1 ||
    others.some((document) => !isOfLink(document) || hasOptions(document, link)) ||
    interfacesIn(documents).some((entry) => !isOwn(entry, link) || hasOptions(entry, link))
  );
}

function hasOptions(part: Plain, link: NodeLink): boolean {
  const isDefault = ({ network, destination, gateway, ...options }: Plain) =>
    /^$|\/0$/.test(String(network ?? destination ?? "")) && isNodeGateway(gateway, link) && !hasOptions(options, link);
  return (
    Object.entries(part).some(([key, value]) => !knownKeys.includes(key) && !(key === "miimon" && value === 100)) ||
    listAt<unknown>(part, "addresses").some((each) => !isNodeAddress(settingAt(each, "address") ?? each, link)) ||
    !listAt(part, "routes").every(isDefault) ||
    (part.bond !== undefined && hasOptions((part.bond ?? {}) as Plain, link)) ||
    listAt(part, "vlans").some((vlan) => vlan.vlanId !== link.settings.vlanId || hasOptions(vlan, link))
  );
}

function interfacesIn(documents: Plain[]): Plain[] {
  return documents.flatMap((document) => listAt<Plain>(document, "machine.network.interfaces"));
}

function isOwnVip({ kind, link: name }: Plain, link: NodeLink): boolean {
  return kind === "Layer2VIPConfig" && link.names.includes(String(name));
}

/** Returns the part of an entry that configures the node's addresses: itself, or one of its VLANs. */
function withAddresses(entry: Plain, { settings, name }: NodeLink): Plain[] {
  if (settings.vlanId === undefined || entry.interface === name) return [entry];
  return listAt(entry, "vlans").filter(({ vlanId }) => vlanId === settings.vlanId);
}

function isOwn(entry: Plain, link: NodeLink): boolean {
  if (entry.interface !== undefined) return link.names.includes(String(entry.interface));
  const { hardwareAddr, permanentAddr } = (entry.deviceSelector ?? {}) as Plain;
  const pattern = String(hardwareAddr ?? permanentAddr ?? "").replace(/[^0-9a-f:*]/gi, "");
  if (pattern) return new RegExp(`^${pattern.replace(/\*+/g, ".*")}$`, "i").test(link.macAddress);
  // Other selectors name a driver or a bus. The settings show whether they select this link.
  return withAddresses(entry, link).some(
    (part) =>
      listAt(part, "addresses").some((each) => isNodeAddress(each, link)) ||
      part.vip ||
      (part.dhcp && link.settings.dhcp),
  );
}

function isNodeAddress(cidr: unknown, { addresses }: NodeLink): boolean {
  const [given = ""] = String(cidr).split("/");
  return isIP(given) !== 0 && addresses.some(({ address }) => address === canonicalAddress(given));
}

function isNodeGateway(gateway: unknown, { addresses }: NodeLink): boolean {
  const text = String(gateway);
  return (
    isIP(text) !== 0 &&
    addresses.some((each) => each.gateway && canonicalAddress(each.gateway) === canonicalAddress(text))
  );
}
