/** Removes what the keys of a stack file set for a node's link from its configuration. The rest becomes a patch. */
import { isIP } from "node:net";
import { canonicalAddress } from "../../facts/ranges.ts";
import { listAt, type Plain, settingAt } from "../../machines/config/stack-patches.ts";
import type { NodeLink } from "./node-link.ts";

/** Options that a `BondConfig` and the bond of an interface call the same. */
const bondOptions =
  "xmitHashPolicy lacpRate miimon updelay downdelay minLinks adSelect failOverMac primaryReselect".split(" ");

/** Returns the virtual address of the control planes on the node's link. */
export function vipOf(documents: Plain[], link: NodeLink): string | undefined {
  const own = interfacesIn(documents).filter((entry) => isOwn(entry, link));
  const ofEntries = own.flatMap((entry) => withAddresses(entry, link)).map((part) => settingAt(part, "vip.ip"));
  const ofDocuments = documents.filter((each) => isOwnVip(each, link)).map(({ name }) => name);
  const [vip] = [...ofEntries, ...ofDocuments].filter((value) => typeof value === "string" && isIP(value));
  return vip === undefined ? undefined : canonicalAddress(String(vip));
}

/** Returns the entries of `machine.network.interfaces` and the documents that the node keeps as patches. */
export function otherLinkSettings(documents: Plain[], link: NodeLink): { interfaces: Plain[]; documents: Plain[] } {
  const isOfLink = ({ kind, name }: Plain) =>
    /^(Link|Bond|VLAN|DHCPv4)Config$/.test(String(kind)) && link.names.includes(String(name));
  const entries = interfacesIn(documents).map((entry) => (isOwn(entry, link) ? restOfEntry(entry, link) : entry));
  const converted = documents.filter(isOfLink).map((document) => restOfDocument(document, link));
  const hasSettings = (entry: Plain) =>
    Object.keys(entry).some((key) => !["interface", "deviceSelector"].includes(key));
  return {
    interfaces: [...entries, ...converted].filter(hasSettings),
    documents: documents.filter((each) => each.kind !== undefined && !isOfLink(each) && !isOwnVip(each, link)),
  };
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

function restOfEntry(entry: Plain, link: NodeLink): Plain {
  const rest = structuredClone(entry);
  for (const part of withAddresses(rest, link)) {
    const isDefault = ({ network, gateway }: Plain) =>
      /^$|\/0$/.test(String(network ?? "")) && isNodeGateway(gateway, link);
    part.addresses = listAt(part, "addresses").filter((each) => !isNodeAddress(each, link));
    part.routes = listAt(part, "routes").filter((route) => !isDefault(route));
    for (const key of ["dhcp", "vip", "mtu", "cidr"]) delete part[key];
    removeEmpty(part);
  }
  rest.vlans = listAt(rest, "vlans").filter(
    (vlan) => Object.keys(vlan).length > 1 || vlan.vlanId !== link.settings.vlanId,
  );
  if (rest.dhcp === false) delete rest.dhcp;
  if (rest.mtu === link.mtu) delete rest.mtu;
  const { mode: _mode, interfaces: _ports, deviceSelectors: _selectors, ...options } = (rest.bond ?? {}) as Plain;
  rest.bond = options;
  removeEmpty(rest);
  if (rest.interface === undefined || link.settings.bond || (rest.interface === link.name && link.settings.vlanId))
    return rest;
  // Orrery selects the port by its MAC address, because its name can change with the image.
  const { interface: _name, ...settings } = rest;
  return { deviceSelector: { hardwareAddr: link.macAddress }, ...settings };
}

function isNodeGateway(gateway: unknown, { addresses }: NodeLink): boolean {
  const text = String(gateway);
  return isIP(text) !== 0 && addresses.some((each) => canonicalAddress(each.gateway) === canonicalAddress(text));
}

/** Talos refuses a link that is both an interface and a document, so the rest of a document becomes an interface. */
function restOfDocument(document: Plain, link: NodeLink): Plain {
  const routes = listAt(document, "routes").map(({ destination, ...route }) => ({
    ...(destination ? { network: destination } : {}),
    ...route,
  }));
  const bond = Object.fromEntries(Object.entries(document).filter(([key]) => bondOptions.includes(key)));
  const addresses = listAt(document, "addresses").map(({ address }) => address);
  const isTagged = document.kind === "VLANConfig";
  return restOfEntry({ interface: isTagged ? link.name : document.name, addresses, routes, bond }, link);
}

function removeEmpty(entry: Plain): void {
  for (const [key, value] of Object.entries(entry)) {
    if (typeof value === "object" && Object.keys(value ?? {}).length === 0) delete entry[key];
  }
}
