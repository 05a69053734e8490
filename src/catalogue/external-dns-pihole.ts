import { z } from "zod";
import { defineAddon } from "../addons/addon.ts";
import {
  dnsClaim,
  externalDnsEntry,
  externalDnsSettings,
  externalDnsSources,
  externalDnsValues,
  hasExternalDnsChart,
} from "../addons/external-dns.ts";
import { serverOf } from "../addons/outside-claims.ts";
import { extraPathWarnings } from "../addons/url-paths.ts";

const settings = externalDnsSettings.extend({
  /**
   * Whether records are deleted with their objects. Pi-hole does not store the owner of a record: `sync` deletes all
   * records of the domains without an object, including those that were created manually, so the domains must be set.
   * @default upsert-only
   */
  policy: externalDnsSettings.shape.policy.unwrap().default("upsert-only"),
  /** URL of Pi-hole's web server: `http://pihole.example.net`. */
  url: z.url({ protocol: /^https?$/ }),
  /** Skips the verification of its certificate. @default false */
  insecure: z.boolean().default(false),
});

const name = "external-dns-pihole";
const provider = {
  name: "pihole",
  variable: "EXTERNAL_DNS_PIHOLE_PASSWORD",
  key: "password",
  configKey: "piholePassword",
  description: "password of Pi-hole's web server",
};

export default defineAddon({
  ...externalDnsEntry(name, provider),
  description: "DNS records in Pi-hole for services and routes",
  tested: "process",
  sources: [
    ...externalDnsSources,
    "https://github.com/kubernetes-sigs/external-dns, v0.21.0: docs/tutorials/pihole.md: API version 6, no registry",
  ],
  movable: true,
  settings,
  example: { url: "http://pihole.example.net" },
  warnings: (_, { url }) => extraPathWarnings("url", url, /\/(admin|api)(\/.*)?$/),
  owns: (facts, chosen, overrides) => [
    dnsClaim(serverOf(chosen.url, facts.name), facts, chosen, { registry: "noop", ...overrides }),
  ],
  check: (_, { policy, domains }) => {
    if (policy !== "sync" || domains) return [];
    const message = "also deletes records that were created by hand, currently in the whole domain of the cluster";
    const hint = "or set domains to those that only external-dns manages";
    return [{ path: "policy", value: policy, message, allowed: "upsert-only", hint }];
  },
  values: (facts, chosen) => ({
    ...externalDnsValues(name, provider, facts, chosen),
    // Exclude wildcards: Pi-hole has none, and a gateway's wildcard would abort each update before the remaining
    // records.
    excludeDomains: [...new Set([...(chosen.domains ?? []), facts.domain])].flatMap((each) =>
      each ? `*.${each}` : [],
    ),
    // Pi-hole has no TXT records, which could store the owner of a record.
    registry: "noop",
    txtOwnerId: undefined,
    txtPrefix: undefined,
    extraArgs: {
      "pihole-server": chosen.url,
      // From chart 1.22 on, external-dns only has API version 6, and exits if it gets this flag.
      "pihole-api-version": hasExternalDnsChart(name, facts, "1.22") ? undefined : "6",
      "pihole-tls-skip-verify": chosen.insecure,
    },
  }),
});
