/**
 * Finds host names that a cluster's nodes or pods cannot resolve. Paths of problems are relative to `orrery:cluster`.
 */

import { offersOf } from "../../../addons/plan/offers.ts";
import type { StackFiles } from "../../../config/index.ts";
import type { Problem } from "../../../config/problems.ts";
import { isInZone } from "../../../model/dns-zones.ts";
import { canonicalAddress } from "../../../model/ranges.ts";
import type { ClusterPlan } from "../cluster-plan.ts";
import { addressesOf } from "../site.ts";
import { isPrivateName, localNamesOf } from "./local-names.ts";
import type { Lookup } from "./lookup.ts";
import { lookupsOf, nodesUser } from "./lookups.ts";

/** Cloudflare, Google, Quad9 and OpenDNS. Any other address can be a DNS server with local names. */
const publicServers = new Set(
  `1.1.1.1 1.0.0.1 2606:4700:4700::1111 2606:4700:4700::1001 8.8.8.8 8.8.4.4 2001:4860:4860::8888 2001:4860:4860::8844
  9.9.9.9 149.112.112.112 2620:fe::fe 2620:fe::9 208.67.222.222 208.67.220.220`.split(/\s+/),
);

/** Patches and chart values with these keys change how names are resolved. */
const ownResolution = /nameservers|extraHostEntries|StaticHostConfig|hostAliases/;

/** Creates the formatter on demand, because the first one takes long to load. */
const listOf = (items: Iterable<string>): string => new Intl.ListFormat("en-GB").format(items);

/** Returns the lookups that depend on the DNS servers alone. */
export function checkedLookups(plan: ClusterPlan): Lookup[] {
  const { config } = plan;
  const { coredns } = config.addons;
  if (ownResolution.test(JSON.stringify(config)) || (typeof coredns === "object" && coredns.values?.servers)) return [];
  const provided = [...config.provided, ...(config.downstream?.provided ?? [])];
  return lookupsOf(plan).filter(({ name }) => !provided.includes(`dns:${name}`));
}

/** Returns at most one problem, with all local names that are only sent to public DNS servers. */
export function localNameProblems(lookups: readonly Lookup[], { clusters, shared }: StackFiles): Problem[] {
  const isPublic = (server: string) => publicServers.has(canonicalAddress(server));
  const asked = lookups.filter(({ servers }) => servers.length > 0 && servers.every(isPublic));
  if (asked.length === 0) return [];
  const owners = new Map(
    Object.entries(clusters).flatMap(([stack, config]) => localNamesOf(config, addressesOf(stack, config, shared))),
  );
  const failing = asked.filter(({ name }) => owners.has(name) || isPrivateName(name));
  const [first] = failing;
  if (!first) return [];
  const listed = (select: (lookup: Lookup) => string | string[]) => listOf(new Set(failing.flatMap(select)));
  const owner = listed(({ name }) => owners.get(name) ?? "your local DNS server");
  return [
    {
      path: first.path,
      message: `${listed(({ user }) => user)} cannot resolve ${listed(({ name }) => name)}, because the nodes ask ${listed(({ servers }) => servers)} instead of ${owner}`,
      hint: `set dns.servers in orrery:shared, or ${listed(({ serversPath }) => serversPath)}, to a DNS server that has or forwards these names: docs/platform.md#dns; for a name that public DNS also has, add it to provided, such as dns:${first.name}`,
    },
  ];
}

/** Returns the lookups that must succeed before the cluster's own PowerDNS can start, and are in one of its zones. */
export function circularLookups(lookups: readonly Lookup[], { config, addons }: ClusterPlan): Lookup[] {
  const { powerdns } = config.addons.powerdns ? offersOf(config) : {};
  if (!powerdns) return [];
  const volumes = powerdns.storageClass ? `storage-class:${powerdns.storageClass}` : "default-storage-class";
  const drivers = addons.filter(({ provides }) => provides.includes(volumes)).map(({ name }) => `the add-on ${name}`);
  return lookups.filter(
    ({ name, user }) => [nodesUser, ...drivers].includes(user) && powerdns.zones.some((zone) => isInZone(name, zone)),
  );
}

/**
 * Refuses names in a zone of PowerDNS that must resolve before PowerDNS can start.
 * It only does so if PowerDNS has a fixed address, because only then is the DNS server known to forward the zones to
 * it.
 */
export function deadlockProblems(lookups: readonly Lookup[], plan: ClusterPlan): Problem[] {
  const circular = circularLookups(lookups, plan);
  if (circular.length === 0 || !offersOf(plan.config).powerdns?.address) return [];
  return circular.map(({ path, name, user }) => ({
    path,
    message: `${name} is in a zone of PowerDNS, which cannot start until ${user} can resolve this name`,
    hint: `give PowerDNS a zone without it, such as k8s.${name.slice(name.indexOf(".") + 1)}, or use an IP address; if your DNS server answers for this name itself, add dns:${name} to provided`,
  }));
}
