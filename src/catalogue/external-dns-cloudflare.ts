import { z } from "zod";
import { defineAddon } from "../addons/addon.ts";
import {
  dnsClaim,
  externalDnsEntry,
  externalDnsSources,
  externalDnsValues,
  ownedRecordSettings,
  sharedZoneHazards,
} from "../addons/external-dns.ts";

const settings = ownedRecordSettings.extend({
  /** Routes traffic through Cloudflare's proxies, unless an object's annotation disables it. @default false */
  proxied: z.boolean().default(false),
  /**
   * IDs of the zones, from their overview pages at Cloudflare. Required if `domains` are subdomains of a zone, because
   * external-dns otherwise skips the zone. @default the zones whose names are in `domains`
   */
  zoneIds: z
    .array(z.string().regex(/^[0-9a-f]{32}$/, "32 hexadecimal digits"))
    .min(1)
    .optional(),
  /** Only objects with all these labels get public records: `{ public: "true" }`. @default all objects */
  labels: z
    .record(
      z.string().regex(/^([a-z0-9.-]+\/)?[A-Za-z0-9]([\w.-]*[A-Za-z0-9])?$/, "the name of a label"),
      z.string().regex(/^[A-Za-z0-9]([\w.-]*[A-Za-z0-9])?$/, "the value of a label"),
    )
    .default({}),
});

const name = "external-dns-cloudflare";
const provider = {
  name: "cloudflare",
  variable: "CF_API_TOKEN",
  key: "api-token",
  configKey: "cloudflareToken",
  description: "Cloudflare API token with permission to edit the DNS zones",
};

export default defineAddon({
  ...externalDnsEntry(name, provider),
  description: "DNS records at Cloudflare for services and routes",
  tested: "objects",
  sources: [
    ...externalDnsSources,
    "https://github.com/kubernetes-sigs/external-dns, v0.21.0: docs/tutorials/cloudflare.md: token with Zone Read and DNS Edit",
    "https://github.com/kubernetes-sigs/external-dns: provider/cloudflare/cloudflare.go, Zones: without IDs, the name of a zone must match the domain filter",
  ],
  movable: true,
  settings,
  hazards: sharedZoneHazards,
  owns: (facts, chosen, overrides) => [dnsClaim(provider.name, facts, chosen, overrides)],
  values: (facts, chosen) => ({
    ...externalDnsValues(name, provider, facts, chosen),
    labelFilter:
      Object.entries(chosen.labels)
        .map(([key, value]) => `${key}=${value}`)
        .join(",") || undefined,
    extraArgs: { "cloudflare-proxied": chosen.proxied, "zone-id-filter": chosen.zoneIds },
  }),
  // This is only a warning, because a name with three labels, such as `example.co.uk`, can be a zone too.
  warnings: ({ domain = "" }, { domains, zoneIds }) =>
    domains || zoneIds || domain.split(".").length < 3
      ? []
      : [
          `creates no records unless ${domain} is a zone at Cloudflare; set settings.domains to the zone, or set settings.zoneIds`,
        ],
});
