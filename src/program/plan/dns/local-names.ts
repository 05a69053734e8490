/** Finds the host names that only the platform's own DNS server or one on the local network can resolve. */

import { type Offers, offersOf } from "../../../addons/plan/offers.ts";
import type { ClusterConfig } from "../../../config/index.ts";
import { isInZone } from "../../../model/dns-zones.ts";
import type { AddressPlan } from "../../../model/facts.ts";
import { contains, parseRange } from "../../../model/ranges.ts";

/** Ranges that the Internet does not route. */
export const privateRanges = ["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10", "fc00::/7"];

/** Top-level domains of local networks, which public DNS does not have. */
const privateZones = ["internal", "lan", "local", "localdomain", "home.arpa"];

export function isPrivateRange(range: string): boolean {
  return privateRanges.some((outer) => contains(parseRange(outer), parseRange(range)));
}

export function isPrivateName(name: string): boolean {
  return privateZones.some((zone) => isInZone(name, zone));
}

/** Returns the host names of the services that other programs use, by add-on. */
export function serviceNamesOf(offers: Offers, domain: string | undefined): Record<string, string | undefined> {
  const hostOf = (settings: { host?: string | undefined } | undefined, label: string) =>
    settings && (settings.host ?? (domain && `${label}.${domain}`));
  return {
    openbao: offers.openbao?.host,
    zitadel: hostOf(offers.zitadel, "auth"),
    seaweedfs: hostOf(offers.seaweedfs, "s3"),
    "kube-prometheus-stack": hostOf(offers["kube-prometheus-stack"]?.receive, "metrics"),
    "argocd-agent-principal": hostOf(offers["argocd-agent-principal"], "argocd-agent"),
  };
}

/** Returns a cluster's host names that aren't published in public DNS, each with the local server that has it. */
export function localNamesOf(config: ClusterConfig, addresses: AddressPlan): [name: string, server: string][] {
  if (!config.addons["external-dns-powerdns"] && !config.addons["external-dns-pihole"]) return [];
  const offers = offersOf(config);
  const { powerdns, "external-dns-pihole": pihole, "external-dns-cloudflare": cloudflare } = offers;
  const services = Object.values(serviceNamesOf(offers, config.domain)).flatMap((name) => name ?? []);
  const zonesOf = ({ domains }: { domains?: string[] }) => domains ?? (config.domain ? [config.domain] : []);
  const within = (names: string[], zones: string[]) =>
    names.filter((name) => zones.some((zone) => isInZone(name, zone)));
  const local = services.filter((name) => !cloudflare || within([name], zonesOf(cloudflare)).length === 0);
  // PowerDNS only counts as local with private addresses. With a public one, a public zone can be delegated to it.
  const isHidden = [...addresses.loadBalancerRanges, ...addresses.globalSubnets].every(isPrivateRange);
  const inPowerdns = powerdns && isHidden ? within(local, powerdns.zones) : [];
  const inPihole = pihole ? within([...local, new URL(pihole.url).hostname], zonesOf(pihole)) : [];
  return [
    ...inPowerdns.map((name): [string, string] => [name, `the PowerDNS of ${addresses.clusterName}`]),
    ...inPihole.map((name): [string, string] => [name, "the Pi-hole"]),
  ];
}
