import { z } from "zod";
import { defineAddon } from "../addon.ts";
import { externalDnsEntry, externalDnsSettings, externalDnsSources, externalDnsValues } from "../external-dns.ts";
import { extraPathWarnings } from "../url-paths.ts";

const settings = externalDnsSettings.extend({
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
  tested: "process",
  sources: [
    ...externalDnsSources,
    "https://github.com/kubernetes-sigs/external-dns, v0.21.0: docs/tutorials/pdns.md: flags of the provider",
    "https://github.com/kubernetes-sigs/external-dns/issues/3028: names of TXT records",
  ],
  settings,
  example: { url: "https://dns.example.net:8081" },
  warnings: (_, { url }) => extraPathWarnings("url", url, /\/api(\/v1(\/.*)?|\/)?$/),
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
