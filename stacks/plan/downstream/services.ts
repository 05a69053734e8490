/** Plans what a management cluster runs for its downstream clusters: Secrets, logins, DNS records and metrics. */

import type { AddonPlan } from "../../../catalogue/addon.ts";
import { clusterApps } from "../../../catalogue/addons/argocd/cluster-apps.ts";
import { openbaoNames } from "../../../catalogue/addons/openbao/server.ts";
import type { SharedServices } from "../../../components/downstream-clusters/cluster-plan.ts";
import { bucketKeys, bucketObjects } from "../../../components/downstream-clusters/services/bucket.ts";
import { clusterDns } from "../../../components/downstream-clusters/services/dns.ts";
import {
  type MachineTask,
  machineConfigurator,
  machineLabeler,
  machineLoop,
} from "../../../components/downstream-clusters/services/machines.ts";
import { metricsRoute } from "../../../components/downstream-clusters/services/metrics.ts";
import { allowEgress, servicesNamespace } from "../../../components/downstream-clusters/services/objects.ts";
import {
  clusterAccess,
  copiedSource,
  generatedSource,
  pushedInto,
  pushedLocally,
  type Source,
  secretsAccount,
  stackSource,
} from "../../../components/downstream-clusters/services/secrets.ts";
import {
  type Database,
  registrar,
  registrarAccount,
  type VaultServer,
  vaultRegistration,
} from "../../../components/downstream-clusters/services/vault.ts";
import { infrastructures } from "../../../config/downstream.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import type { DownstreamCluster } from "../../../facts/downstream-cluster.ts";
import { type KubernetesObject, secretPlaceholder } from "../../../facts/facts.ts";
import { isAutoscaled } from "../../../facts/machine-groups.ts";
import { clusterApiMachines } from "../../../machines/infrastructures.ts";
import type { LossSettings } from "../../../operations/downstream/machine-loss.ts";
import { appsLayoutOf, appsOf, type Site } from "./implied-addons.ts";
import { gatewayAuthority, metricsReceiverOf } from "./management.ts";
import { isMetricsLogin, openbaoAuthority, sourceOf } from "./secret-sources.ts";

export interface Services {
  /** Undefined if no cluster needs the namespace of the services. */
  shared?: SharedServices;
  byCluster: Record<string, KubernetesObject[]>;
  /** Objects for Argo CD in the management cluster. */
  apps: KubernetesObject[];
}

/** Registers a source, and returns the name of its Secret. */
type Use = (source: Source) => string;

export function planServices(
  clusters: readonly DownstreamCluster[],
  addons: Readonly<Record<string, readonly AddonPlan[]>>,
  site: Site,
  lossOf: (cluster: string) => LossSettings,
): Services {
  const { downstream, offers } = site;
  const sources = new Map<string, Source>();
  const use: Use = (source) => {
    if (!sources.has(source.name)) sources.set(source.name, source);
    return source.name;
  };
  // A later commit can add the first cluster on an infrastructure.
  for (const name of infrastructures.filter((each) => downstream.takesOver && downstream[each])) {
    use(stackSource(clusterApiMachines[name].credentials("", downstream)));
  }
  const vault = vaultServer(site, use);
  const passwords: Record<string, string> = {};
  const byCluster = clusters.map((cluster) => {
    const { name, addresses, config } = cluster;
    const own = addons[name] ?? [];
    const secrets = own.flatMap((addon) => addon.secrets);
    const login = secrets.find(isMetricsLogin);
    if (login) passwords[name] = sourceOf(name, login, site).name;
    const domain = domainOf(name, site) ?? `${name}.internal`;
    const withAccess = [
      ...secrets.flatMap((secret) => pushedInto(name, secret, use(sourceOf(name, secret, site)))),
      ...(vault
        ? [
            vaultRegistration(
              site.facts,
              { name, endpoint: addresses.endpoint, domain },
              vault,
              databases(cluster, use),
            ),
          ]
        : []),
      ...records(name, own, site, use),
      ...bucket(cluster, site, use),
    ];
    const credentials = clusterApiMachines[config.infrastructure].credentials(name, downstream);
    const objects = [
      ...(downstream.takesOver ? pushedLocally(credentials, use(stackSource(credentials))) : []),
      ...(downstream.takesOver && offers["network-policies"] ? [allowEgress(name)] : []),
      ...machineLoop(
        site.facts,
        name,
        lossOf(name),
        machineTask(cluster, own),
        downstream.platform === "sveltos",
        isAutoscaled(config),
      ),
      ...(withAccess.length > 0 ? [...clusterAccess(name), ...withAccess] : []),
    ];
    return [name, distinct(objects)] as const;
  });
  const receiver = metricsReceiverOf(site);
  const objects = [
    secretsAccount(),
    ...(offers["network-policies"] ? [allowEgress(servicesNamespace)] : []),
    ...(vault ? [registrarAccount()] : []),
    ...[...sources.values()].flatMap((source) => source.objects),
    ...(receiver && Object.keys(passwords).length > 0 ? metricsRoute(receiver, passwords) : []),
  ];
  const secrets = [...sources.values()].flatMap(({ secret }) => secret ?? []);
  const pushed = clusters
    .filter(({ config }) => appsOf(config, downstream) === "push")
    .map(({ name, config }) => ({ name, layout: appsLayoutOf(config, downstream) }));
  return {
    ...(sources.size > 0 ? { shared: { secrets, objects } } : {}),
    byCluster: Object.fromEntries(byCluster),
    apps: offers.argocd && pushed.length > 0 ? [clusterApps(pushed, offers.argocd.repository, false)] : [],
  };
}

export function domainOf(cluster: string, { downstream, facts }: Site): string | undefined {
  const zone = downstream.domain ?? facts.domain;
  return zone && `${cluster}.${zone}`;
}

/** Returns the zone of PowerDNS that contains a domain. */
export function zoneOf(domain: string, { offers, facts }: Site): string | undefined {
  const zones = offers.powerdns?.zones ?? offers["external-dns-powerdns"]?.domains ?? [facts.domain ?? ""];
  return zones.filter((zone) => `.${domain}`.endsWith(`.${zone}`)).sort((a, b) => b.length - a.length)[0];
}

function vaultServer({ downstream: { vault } }: Site, use: Use): VaultServer | undefined {
  if (vault === false) return undefined;
  if (vault !== true) {
    const description = `secret ID of the AppRole ${registrar} at ${vault.url}`;
    return {
      ...vault,
      login: "approle",
      credential: use(stackSource({ configKey: "downstreamRegistrarSecretId", description })),
    };
  }
  const password = { namespace: "openbao", name: openbaoNames.adminSecret, key: "password" };
  return {
    url: "https://openbao-active.openbao.svc:8200",
    path: "secret",
    pki: "pki",
    authority: { source: use(openbaoAuthority()) },
    login: "admin",
    credential: use(copiedSource("vault-admin", password)),
  };
}

function databases({ name: cluster, config }: DownstreamCluster, use: Use): Database[] {
  return Object.entries(config.databases ?? {}).map(([name, access]) => {
    const [namespace = "", secret = ""] = access.adminSecret.split("/");
    const from = { namespace, name: secret, key: "password" };
    const place = access.adminSecretIn === "downstream" ? cluster : undefined;
    return { ...access, name, password: use(copiedSource(`${cluster}.${name}.database`, from, place)) };
  });
}

function records(name: string, addons: readonly AddonPlan[], site: Site, use: Use): KubernetesObject[] {
  const server = site.offers["external-dns-powerdns"];
  const domain = domainOf(name, site);
  const zone = domain && zoneOf(domain, site);
  if (!site.downstream.dns || !server || !domain || !zone) return [];
  const key = { namespace: "external-dns", name: "external-dns-powerdns", key: "api-key" };
  const hasRoutes = addons.some(({ provides }) => provides.includes("crd:gateway.networking.k8s.io"));
  return [
    clusterDns(site.facts, { name, domain, hasRoutes }, zone, {
      ...server,
      apiKey: use(copiedSource("powerdns-key", key)),
    }),
  ];
}

function bucket({ name, config }: DownstreamCluster, site: Site, use: Use): KubernetesObject[] {
  const { gateway, host = `s3.${site.facts.domain}` } = site.offers.seaweedfs ?? {};
  if (!config.bucket || !gateway) return [];
  const key = use(generatedSource(`${name}-s3-key`));
  const from = gatewayAuthority(site, gateway);
  const authority = from && use(copiedSource("s3-authority", from));
  const secrets = config.bucket.namespaces.flatMap((namespace) => [
    ...pushedInto(name, { name: "s3", namespace, keys: bucketKeys(name, host) }, key),
    ...(authority
      ? pushedInto(name, { name: "s3-authority", namespace, keys: { "ca.crt": secretPlaceholder } }, authority)
      : []),
  ]);
  return [...bucketObjects(name, key, site.facts), ...secrets];
}

function machineTask({ config, release }: DownstreamCluster, addons: readonly AddonPlan[]): MachineTask | undefined {
  if (config.infrastructure === "harvester") return machineConfigurator(release.talos);
  const { values } = addons.find((addon) => addon.name === "proxmox-csi") ?? {};
  const region = valueAt(values, ["node", "nodeSelector", "topology.kubernetes.io/region"]);
  return region === undefined ? undefined : machineLabeler(String(region));
}

/** Several add-ons can expect the same Secret, or Secrets in the same namespace. */
function distinct(objects: readonly KubernetesObject[]): KubernetesObject[] {
  return [...new Map(objects.map((object) => [`${object.kind} ${object.metadata.name}`, object])).values()];
}
