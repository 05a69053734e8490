/**
 * Links that a machine configuration defines, in either of Talos' forms. The lab's machines have one port with a cable. A bond
 * gets the other ports that it names.
 * Source: github.com/siderolabs/talos, v1.13.9: internal/app/machined/pkg/controllers/network/link_config.go.
 */
import type { Yaml } from "../../talos/interface.ts";

interface ConfiguredLink {
  name: string;
  /** Names or MAC addresses of the ports. @default none: it is not a bond */
  bond?: { mode: string; ports: string[] };
  vlan?: { parent: string; id: number };
  /** With prefix lengths. */
  addresses: string[];
  /** Of its default routes. */
  gateways: string[];
  dhcp: boolean;
  mtu?: number;
}

/** @param port name and MAC address of the machine's port, which aliases and selectors without another address select */
export function configuredLinks(documents: Yaml[], port: { name: string; macAddress: string }): ConfiguredLink[] {
  const aliases = documents.filter(({ kind }) => kind === "LinkAliasConfig").map(({ name }) => name);
  const resolved = (name: string): string => (aliases.includes(name) ? port.name : name);
  const entries: Yaml[] = documents.flatMap(({ machine }) => machine?.network?.interfaces ?? []);
  const ofEntries = entries.flatMap((entry): ConfiguredLink[] => {
    const selected = String(entry.deviceSelector?.hardwareAddr ?? port.macAddress).toLowerCase();
    const name = entry.interface ?? (selected === port.macAddress || selected.includes("*") ? port.name : selected);
    const { mode, interfaces, deviceSelectors = [] } = entry.bond ?? {};
    const ports =
      interfaces ?? deviceSelectors.map((each: Yaml) => each.permanentAddr ?? each.hardwareAddr ?? port.name);
    const vlans = (entry.vlans ?? []).map(({ vlanId: id, ...vlan }: Yaml) => ({
      ...settingsOf(`${name}.${id}`, vlan),
      vlan: { parent: name, id },
    }));
    return [{ ...settingsOf(name, entry), ...(entry.bond ? { bond: { mode, ports } } : {}) }, ...vlans];
  });
  const ofDocuments = documents.flatMap((document): ConfiguredLink | [] => {
    const { kind, bondMode: mode, links = [], parent, vlanID: id } = document;
    if (!/^(Link|Bond|VLAN|DHCPv4)Config$/.test(kind)) return [];
    return {
      ...settingsOf(resolved(document.name), { ...document, dhcp: kind === "DHCPv4Config" }),
      ...(kind === "BondConfig" ? { bond: { mode, ports: links.map(resolved) } } : {}),
      ...(kind === "VLANConfig" ? { vlan: { parent: resolved(parent), id } } : {}),
    };
  });
  return [...ofEntries, ...ofDocuments];
}

function settingsOf(name: string, { addresses = [], routes = [], dhcp, mtu }: Yaml): ConfiguredLink {
  const isDefault = ({ network, destination }: Yaml) => /^$|\/0$/.test(network ?? destination ?? "");
  return {
    name,
    addresses: addresses.map((each: Yaml) => each.address ?? each),
    gateways: routes.filter(isDefault).flatMap(({ gateway }: Yaml) => gateway ?? []),
    dhcp: dhcp === true,
    mtu,
  };
}

/** Returns the resources `LinkStatus` by their names. A bond and its VLANs have the MAC address of the first port. */
export function linkStatuses(
  links: ConfiguredLink[],
  port: { name: string; macAddress: string },
): Record<string, Yaml> {
  const statuses: Record<string, Yaml> = {};
  const add = (name: string, status: Yaml): Yaml => {
    const mtu = links.find((link) => link.name === name && link.mtu)?.mtu ?? 1500;
    const index = statuses[name]?.index ?? Object.keys(statuses).length + 2;
    statuses[name] = {
      index,
      type: "ether",
      kind: "",
      hardwareAddr: port.macAddress,
      mtu,
      ...statuses[name],
      ...status,
    };
    return statuses[name];
  };
  const isVirtual = links.some(({ name, bond, vlan }) => name === port.name && (bond ?? vlan));
  if (!isVirtual) add(port.name, { permanentAddr: port.macAddress });
  for (const { name, bond } of links) {
    if (!bond) continue;
    const { index: masterIndex } = add(name, { kind: "bond", bondMaster: { mode: bond.mode } });
    for (const [number, member] of bond.ports.entries()) {
      const isOwn = [port.name, port.macAddress].includes(member) && !isVirtual;
      const other = member.includes(":")
        ? member
        : `${port.macAddress.slice(0, -5)}f${number}:${port.macAddress.slice(-2)}`;
      const id = member.includes(":") ? `enx${member.replaceAll(":", "")}` : member;
      add(isOwn ? port.name : id, { masterIndex, permanentAddr: isOwn ? port.macAddress : other });
    }
  }
  for (const { name, vlan } of links) {
    if (vlan) add(name, { kind: "vlan", linkIndex: add(vlan.parent, {}).index, vlan: { vlanID: vlan.id } });
  }
  return statuses;
}
