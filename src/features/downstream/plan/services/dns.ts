/** Plans the DNS records of a downstream cluster, which the management cluster writes to PowerDNS. */
import type { AddonPlan } from "../../../../addons/addon.ts";
import type { KubernetesObject } from "../../../../model/facts.ts";
import { clusterDns } from "../../resources/services/dns.ts";
import { copiedSource } from "../../resources/services/secrets.ts";
import type { Site } from "../implied-addons.ts";
import type { Sources } from "./sources.ts";

const powerDnsKey = { namespace: "external-dns", name: "external-dns-powerdns", key: "api-key" };

/** Plans external-dns for a downstream cluster, if `downstream.dns` is set and PowerDNS has a zone for it. */
export function planDns(
  cluster: string,
  addons: readonly AddonPlan[],
  site: Site,
  sources: Sources,
): KubernetesObject[] {
  const server = site.offers["external-dns-powerdns"];
  const domain = domainOf(cluster, site);
  const zone = domain && zoneOf(domain, site);
  if (!site.downstream.dns || !server || !domain || !zone) return [];

  const apiKey = sources.add(copiedSource("powerdns-key", powerDnsKey));
  const hasRoutes = addons.some(({ provides }) => provides.includes("crd:gateway.networking.k8s.io"));
  return [clusterDns(site.facts, { name: cluster, domain, hasRoutes }, zone, { ...server, apiKey })];
}

/** Returns a name such as `dev.example.net`; undefined if the site has no domain. */
export function domainOf(cluster: string, { downstream, facts }: Site): string | undefined {
  const parent = downstream.domain ?? facts.domain;
  return parent && `${cluster}.${parent}`;
}

/** Returns the most specific zone of PowerDNS that contains a domain. */
export function zoneOf(domain: string, { offers, facts }: Site): string | undefined {
  const zones = offers.powerdns?.zones ?? offers["external-dns-powerdns"]?.domains ?? [facts.domain ?? ""];
  return zones.filter((zone) => `.${domain}`.endsWith(`.${zone}`)).sort((a, b) => b.length - a.length)[0];
}
