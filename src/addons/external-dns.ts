import { z } from "zod";
import { compareVersions } from "../config/compatibility.ts";
import { type Problem, problemIf } from "../config/problems.ts";
import { isInZone } from "../model/dns-zones.ts";
import { type ClusterFacts, deployments, secretPlaceholder, type Values } from "./addon.ts";
import { type ClaimFacts, type OutsideClaim, serverOf } from "./outside-claims.ts";
import { gatewayApiNeed } from "./routes.ts";
import { chartVersionOf } from "./versions/chart-version.ts";

/**
 * Common parts of the external-dns add-ons. Each DNS provider is a separate add-on and release, so several can run at
 * the same time with their own domains and secrets.
 */

const sourceKinds = ["service", "ingress", "gateway-httproute", "gateway-grpcroute", "crd"] as const;

/**
 * The default annotation prefix of external-dns up to 0.21, which Orrery's other add-ons use. Unless it is set
 * explicitly, later versions ignore these annotations and delete the DNS records that came from them.
 */
export const usualPrefix = "external-dns.alpha.kubernetes.io/";

const ownerPrefix = "%{record_type}-owner.";

const chart = { repository: "https://kubernetes-sigs.github.io/external-dns", name: "external-dns", version: "1.21.1" };

/** Returns whether an add-on gets at least this version of the chart. Chart 1.22 has external-dns 0.22. */
export function hasExternalDnsChart(name: string, facts: ClusterFacts, version: string): boolean {
  return compareVersions(chartVersionOf(name, chart, facts), version) >= 0;
}

/** Common settings; add-ons extend them with their own. */
export const externalDnsSettings = z.strictObject({
  /** Types of objects whose host names become records. @default services, ingresses and HTTP routes */
  sources: z.array(z.enum(sourceKinds)).min(1).default(["service", "ingress", "gateway-httproute"]),
  /** Zones to manage. @default the cluster's domain */
  domains: z.array(z.string().min(1)).min(1).optional(),
  /** Whether records are deleted with their objects. @default sync */
  policy: z.enum(["sync", "upsert-only"]).default("sync"),
  /**
   * Prefix of annotations for this instance, if names differ inside and outside the network. @default
   * external-dns.alpha.kubernetes.io/
   */
  annotationPrefix: z
    .string()
    .regex(/^\S+\/$/, 'a prefix such as "internal.example.net/"')
    .optional(),
});

/** Settings for providers that store the owner of each record. */
export const ownedRecordSettings = externalDnsSettings.extend({
  /**
   * Owner in the TXT records. It must differ for all clusters that write to a zone, even in other sites. After a change,
   * delete the records of the previous owner, which external-dns no longer updates. @default the cluster's name, plus a
   * dot and the `siteId` of `orrery:shared` if that is set
   */
  ownerId: z
    .string()
    .regex(/^[\w.-]+$/, "letters, digits, dots, hyphens and underscores")
    .optional(),
});
type ExternalDnsSettings = z.output<typeof ownedRecordSettings>;

/**
 * Returns the default TXT owner ID. It only depends on the stack files, so that a recovery and a rendering without the
 * state get the same owner.
 */
export function defaultOwner({ name, siteId }: ClaimFacts): string {
  return siteId ? `${name}.${siteId}` : name;
}

/**
 * Requires an `ownerId` for domains that other sites can share. Without a site ID, the default must remain the
 * cluster's name: with another owner, external-dns would abandon the existing records, and its migration flag would
 * also take over the other site's records.
 * Source: github.com/kubernetes-sigs/external-dns, v0.21.0: plan/plan.go (`calculateChanges`),
 * registry/txt/registry.go.
 */
export function sharedZoneHazards(facts: ClusterFacts, { domains = [], ownerId }: ExternalDnsSettings): Problem[] {
  const { name, domain, siteId } = facts;
  const shared = domains.find((each) => domain === undefined || !isInZone(each, domain));
  return problemIf(shared && !siteId && ownerId === undefined, {
    path: "domains",
    value: shared,
    message: `is outside the cluster's domain, and external-dns would change or delete the records of any other cluster named ${name} there`,
    hint: `set ownerId to a name that no other cluster has, or to ${name} if this one already has records`,
  });
}

/**
 * Returns the DNS records that an external-dns instance treats as its own, so that conflicts between clusters are
 * found. With the policy `sync`, the instance deletes each of these records that has no matching object in its cluster.
 * A record is its own if the TXT record has its owner ID; without a TXT registry, all are. Only a new instance is
 * advised to change its owner ID, because a running one would never again update the records of its previous ID.
 * Source: github.com/kubernetes-sigs/external-dns, v0.21.0: plan/plan.go (`calculateChanges`), plan/policy.go,
 * registry/txt/registry.go, endpoint/domain_filter.go (`matchFilter`: no filter matches everything).
 * @param overrides chart values that replace those from the settings
 */
export function dnsClaim(
  system: string,
  facts: ClaimFacts,
  {
    domains = facts.domain ? [facts.domain] : [],
    ...chosen
  }: Pick<ExternalDnsSettings, "domains" | "policy" | "ownerId">,
  overrides: Values,
): OutsideClaim {
  const { registry = "txt", policy = chosen.policy, txtPrefix = ownerPrefix } = overrides;
  const { txtOwnerId = chosen.ownerId ?? defaultOwner(facts), domainFilters = domains, excludeDomains } = overrides;
  const listOf = (value: unknown): string[] => [value ?? []].flat().map(String);
  const partOf = (domain: string): string => domain.toLowerCase().split(".").filter(Boolean).reverse().join("/");
  const pathOf = (value: string, setting: string) => (value in overrides ? `values.${value}` : `settings.${setting}`);
  const filters = listOf(domainFilters);
  const hasOwner = registry !== "noop";
  const reason = hasOwner ? `both have the ownerId ${txtOwnerId}` : "its policy is sync, and the records have no owner";
  const harm = (others: string): string =>
    `deletes the DNS records of ${others} in ${filters.join(", ") || "all domains"}, because ${reason}`;
  return {
    system: `dns ${system}`,
    parts: filters.length > 0 ? filters.map(partOf) : [""],
    excludedParts: listOf(excludeDomains).map(partOf),
    ...(hasOwner && { owner: `${txtPrefix} ${txtOwnerId}` }),
    ...(policy === "sync" && { harm }),
    fix: (isNew) => {
      const ownerId = defaultOwner(facts);
      if (isNew && hasOwner && ownerId !== txtOwnerId) return { set: { [pathOf("txtOwnerId", "ownerId")]: ownerId } };
      if (policy !== "sync") return undefined;
      const note =
        "this keeps all records; every cluster that already shares them needs it: docs/traffic.md#clusters-that-share-a-zone";
      return { set: { [pathOf("policy", "policy")]: "upsert-only" }, note };
    },
  };
}

export function powerDnsSystem(cluster: string, { url, serverId }: { url: string; serverId: string }): string {
  return `${serverOf(url, cluster)} ${serverId}`;
}

export const externalDnsSources: readonly string[] = [
  "https://github.com/kubernetes-sigs/external-dns, external-dns-helm-chart-1.21.1: charts/external-dns/values.yaml, templates/deployment.yaml",
  "https://github.com/kubernetes-sigs/external-dns, v0.21.0: README.md: every Kubernetes from 1.22 on; docs/flags.md, docs/faq.md: flags as environment variables",
  "https://github.com/kubernetes-sigs/external-dns, v0.22.0: source/annotations/annotations.go: another default prefix; docs/flags.md",
];

interface DnsProvider {
  /** Name in external-dns. */
  name: string;
  variable: string;
  key: string;
  configKey: string;
  description: string;
}

/**
 * Makes Argo CD ignore the tracking ID of CRDs. All external-dns releases contain the same CRD, and their Applications
 * would keep taking it from each other.
 * Source: github.com/argoproj/argo-cd, issues 18166 and 18417.
 */
const sharedDefinition: Values = {
  configs: {
    cm: {
      "resource.customizations.ignoreDifferences.apiextensions.k8s.io_CustomResourceDefinition":
        "jsonPointers: [/metadata/annotations/argocd.argoproj.io~1tracking-id]\n",
    },
  },
};

export function externalDnsEntry(name: string, { configKey, description, key }: DnsProvider) {
  const namespace = "external-dns";
  return {
    chart,
    kubernetes: { "1.21 - 1.22": { from: "1.22" } },
    namespace: { name: namespace, podSecurity: "restricted" },
    needs: (_: ClusterFacts, { sources }: ExternalDnsSettings) =>
      sources.some((source) => source.startsWith("gateway-"))
        ? [gatewayApiNeed(`or remove the gateway sources from addons.${name}.settings.sources`)]
        : [],
    // The PowerDNS of the catalogue runs inside the cluster, so writing to it changes nothing outside.
    actsOutside: ({ extraArgs = {} }: Values) =>
      JSON.stringify(extraArgs).includes("://powerdns-api.") ? undefined : "changes DNS records",
    valuesOfOthers: () => ({ argocd: sharedDefinition }),
    definitions: { "externaldns.k8s.io/v1alpha1": { namespaced: ["DNSEndpoint"] } },
    // The name is in the values, because several releases use the same chart.
    workloads: ({ fullnameOverride }: Values) => deployments(String(fullnameOverride)),
    secrets: () => [{ configKey, description, name, namespace, keys: { [key]: secretPlaceholder } }],
  } as const;
}

/** Values for all providers. The chart runs one replica, because two would overwrite each other's records. */
export function externalDnsValues(
  entry: string,
  provider: DnsProvider,
  facts: ClusterFacts,
  { sources, domains, policy, annotationPrefix, ownerId }: ExternalDnsSettings,
): Values {
  return {
    fullnameOverride: entry,
    sources,
    policy,
    domainFilters: domains ?? (facts.domain ? [facts.domain] : []),
    annotationPrefix: annotationPrefix ?? usualPrefix,
    // TXT records store the owner, so that clusters can share a zone.
    registry: "txt",
    txtOwnerId: ownerId ?? defaultOwner(facts),
    // A TXT record cannot have the same name as a CNAME.
    txtPrefix: ownerPrefix,
    // Processes changed objects immediately, and all objects every five minutes, because providers limit requests.
    triggerLoopOnEvent: true,
    interval: "5m",
    resources: { requests: { cpu: "10m", memory: "64Mi" }, limits: { memory: "256Mi" } },
    provider: { name: provider.name },
    env: [{ name: provider.variable, valueFrom: { secretKeyRef: { name: entry, key: provider.key } } }],
  };
}
