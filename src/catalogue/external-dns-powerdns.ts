import { z } from "zod";
import { type ClusterFacts, defineAddon, type Platform } from "../addons/addon.ts";
import {
  dnsClaim,
  externalDnsEntry,
  externalDnsSources,
  externalDnsValues,
  ownedRecordSettings,
  powerDnsSystem,
  sharedZoneHazards,
} from "../addons/external-dns.ts";
import { extraPathWarnings } from "../addons/url-paths.ts";
import { isInZone } from "../model/dns-zones.ts";

const settings = ownedRecordSettings.extend({
  /** URL of the PowerDNS API: `https://dns.example.net:8081`. */
  url: z.url({ protocol: /^https?$/ }),
  /** Server ID, if PowerDNS is behind a proxy. @default localhost */
  serverId: z.string().min(1).default("localhost"),
  /** Skips the verification of its certificate. @default false */
  insecure: z.boolean().default(false),
});

const name = "external-dns-powerdns";
const provider = {
  name: "pdns",
  variable: "EXTERNAL_DNS_PDNS_API_KEY",
  key: "api-key",
  configKey: "powerdnsApiKey",
  description: "key of the PowerDNS API",
};

export default defineAddon({
  ...externalDnsEntry(name, provider),
  movable: true,
  description: "DNS records in PowerDNS for services and routes",
  tested: "pods",
  sources: [
    ...externalDnsSources,
    "https://github.com/kubernetes-sigs/external-dns, v0.21.0: docs/tutorials/pdns.md: flags of the provider; provider/pdns/pdns.go: partitionZones",
    "https://github.com/kubernetes-sigs/external-dns/issues/3028: names of TXT records",
  ],
  settings,
  hazards: sharedZoneHazards,
  owns: (facts, chosen, overrides) => [dnsClaim(powerDnsSystem(facts.name, chosen), facts, chosen, overrides)],
  example: { url: "https://dns.example.net:8081" },
  warnings: (facts, chosen, platform) => [
    ...extraPathWarnings("url", chosen.url, /\/api(\/v1(\/.*)?|\/)?$/),
    ...ignoredZoneWarnings(facts, chosen, platform),
  ],
  values: (facts, chosen) => ({
    ...externalDnsValues(name, provider, facts, chosen),
    extraArgs: {
      "pdns-server": chosen.url,
      "pdns-server-id": chosen.serverId,
      "pdns-skip-tls-verify": chosen.insecure,
      // PowerDNS rejects all changes of a zone if the TXT record of `*.apps.example.net` contains the asterisk.
      "txt-wildcard-replacement": "_wildcard",
    },
  }),
});

/**
 * Warns about domains whose PowerDNS zone is not among `domains`. external-dns also applies its domains to the names of
 * zones, and skips the records of other zones without an error.
 */
function ignoredZoneWarnings(facts: ClusterFacts, chosen: z.output<typeof settings>, platform?: Platform): string[] {
  const server = platform?.settings.powerdns as { zones: string[] } | undefined;
  if (!server || !new URL(chosen.url).hostname.startsWith("powerdns-api.")) return [];
  const domains = chosen.domains ?? (facts.domain ? [facts.domain] : []);
  return domains.flatMap((domain) => {
    const [zone] = server.zones.filter((each) => isInZone(domain, each)).sort((a, b) => b.length - a.length);
    if (!zone || domains.some((each) => isInZone(zone, each))) return [];
    return `external-dns creates no records for ${domain}, because it ignores the zone ${zone} of PowerDNS; add ${zone} to addons.${name}.settings.domains`;
  });
}
