/**
 * Status of a machine's network. An IPv4 address that neither its configuration nor cloud-init sets is a lease in a /24, whose
 * first address is the gateway.
 * Source: github.com/siderolabs/talos, v1.13.9: pkg/machinery/resources/network.
 */
import { foldedDocumentsOf } from "../../../talos/config/configuration-diff.ts";
import type { TalosApi } from "../../talos/api.ts";
import type { Yaml } from "../../talos/interface.ts";
import { addressesOf } from "../../talos/machines.ts";
import type { Machine } from "../../talos/state.ts";
import { configuredLinks, linkStatuses } from "./links.ts";

export function networkOf(api: TalosApi, machine: Machine) {
  const { key, macAddress, networkInterface = "eth0" } = machine.hardware;
  const [kind, id = ""] = key.split("/");
  const vm = kind === "vm" ? api.world.state.parts.proxmox?.vms[Number(id)]?.config : undefined;
  const port = {
    name: networkInterface,
    macAddress: kind === "vm" ? String(macAddress ?? vm?.networkDevices?.[0]?.macAddress ?? "").toLowerCase() : id,
  };
  const documents = foldedDocumentsOf(api.activeConfiguration(machine) ?? "") as Yaml[];
  const configured = configuredLinks(documents, port);
  const links = linkStatuses(configured, port);
  for (const [name, kind] of Object.entries(machine.podLinks ?? {}))
    links[name] = { type: "ether", kind, hardwareAddr: "00:00:00:00:00:00", mtu: 1500 };
  const cloudInit = Object.values<Yaml>(vm?.initialization?.ipConfigs?.[0] ?? {}).filter((each) => each.address);
  const prefixes = [...configured.flatMap(({ addresses }) => addresses), ...cloudInit.map((each) => each.address)];
  const staticOf = (address: string): string | undefined => prefixes.find((each) => each.startsWith(`${address}/`));
  const addresses = addressesOf(machine);
  const lease = addresses.find((address) => !address.includes(":") && !staticOf(address));
  const known = configured.filter((link) => link.name in links);
  const linkOf = (address = "") => known.find((link) => link.addresses.includes(staticOf(address) ?? ""))?.name;
  const leased = known.find(({ dhcp }) => dhcp)?.name ?? port.name;
  const name = lease ? leased : (linkOf(addresses[0]) ?? port.name);
  const gateways = [
    ...configured.flatMap((link) => link.gateways.map((gateway) => [gateway, link.name in links ? link.name : name])),
    ...cloudInit.flatMap(({ gateway }) => (gateway ? [[gateway, name]] : [])),
    ...(lease ? [[lease.replace(/\d+$/, "1"), name]] : []),
  ];
  return {
    links,
    /** Link with a lease; undefined without one. */
    leasedLink: lease && name,
    /** Returns an address with its prefix length and its link. */
    statusOf: (address: string) => {
      const length = address === lease ? 24 : address.includes(":") ? 128 : 32;
      return { address: staticOf(address) ?? `${address}/${length}`, linkName: linkOf(address) ?? name };
    },
    /** Links by the gateways of their default routes. */
    gateways: new Map(gateways as [string, string][]),
  };
}
