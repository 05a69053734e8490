/**
 * Commands with which a VyOS router forwards the zones of a cluster's PowerDNS. `up` does not apply them, because the
 * router's DNS service is shared with the rest of the network.
 * Source: github.com/vyos/vyos-1x: interface-definitions/service_dns_forwarding.xml.in, data/templates/dns-forwarding.
 */
import type { Forwarding } from "../../../program/plan/dns/forwarding.ts";

export function dnsCommands({ cluster, zones, address, servers, clients }: Forwarding): string {
  const about = `# cluster ${cluster}`;
  if (zones.length === 0) return `${about} has no zones in the add-on powerdns, so there is nothing to forward\n`;
  if (!address) return `${about}: PowerDNS needs a fixed address; set addons.powerdns.settings.address\n`;
  const lines = [
    ...servers.map((server) => `listen-address '${server}'`),
    ...clients.map((range) => `allow-from '${range}'`),
    // Without `addnta`, a router that validates DNSSEC rejects the answers if the parent zone is signed.
    ...zones.flatMap((zone) => [`domain ${zone} name-server ${address}`, `domain ${zone} addnta`]),
  ];
  return [
    `${about}: the zones of its PowerDNS`,
    ...(servers.length === 0 ? ["# no node asks the router; set dns.servers in orrery:shared to its address"] : []),
    ...lines.map((line) => `set service dns forwarding ${line}`),
    "",
  ].join("\n");
}
