/**
 * Status of a machine's network. The lab has one link for each machine, whatever bond or VLAN its configuration defines.
 * Source: github.com/siderolabs/talos, v1.13.9: pkg/machinery/resources/network.
 */
import { mainDocumentOf } from "../../../operations/configuration/configuration-diff.ts";
import type { TalosApi } from "../../talos/api.ts";
import type { Yaml } from "../../talos/interface.ts";
import type { Machine } from "../../talos/state.ts";

export function networkOf(api: TalosApi, machine: Machine) {
  const { key, macAddress, networkInterface: name = "eth0" } = machine.hardware;
  const [kind, id = ""] = key.split("/");
  const vm = kind === "vm" ? api.world.state.parts.proxmox?.vms[Number(id)]?.config : undefined;
  const settings: Yaml = mainDocumentOf(api.activeConfiguration(machine) ?? "").machine ?? {};
  const links: Yaml[] = (settings.network?.interfaces ?? []).flatMap((link: Yaml) => [link, ...(link.vlans ?? [])]);
  const cloudInit = Object.values<Yaml>(vm?.initialization?.ipConfigs?.[0] ?? {}).filter((each) => each.address);
  const routes: Yaml[] = links.flatMap((link) => link.routes ?? []);
  const gateways = [...routes.filter(({ network = "/0" }) => network.endsWith("/0")), ...cloudInit];
  const prefixes: string[] = [
    ...links.flatMap((link) => link.addresses ?? []),
    ...cloudInit.map((each) => each.address),
  ];
  return {
    name,
    hardwareAddr: kind === "vm" ? String(macAddress ?? vm?.networkDevices?.[0]?.macAddress ?? "").toLowerCase() : id,
    mtu: links.find((link) => link.mtu)?.mtu ?? 1500,
    /** Returns an address with its prefix length. */
    prefixOf: (address: string) =>
      prefixes.find((each) => each.startsWith(`${address}/`)) ?? `${address}/${address.includes(":") ? 128 : 32}`,
    gateways: [...new Set<string>(gateways.flatMap(({ gateway }) => gateway ?? []))],
    dnsServers: settings.network?.nameservers ?? ["1.1.1.1", "8.8.8.8"],
    searchDomains: settings.network?.searchDomains ?? [],
    timeServers: settings.time?.servers ?? ["time.cloudflare.com"],
  };
}
