/**
 * Plans what a management cluster runs for its downstream clusters: Secrets, logins, DNS records, buckets and metrics.
 * All objects are for the management cluster. The folder `services` plans the single services.
 */
import type { AddonPlan } from "../../../addons/addon.ts";
import { clusterApps } from "../../../catalogue/argocd/cluster-apps.ts";
import { appsLayoutOf } from "../../../config/downstream.ts";
import { servicesNamespace } from "../../../model/downstream-names.ts";
import type { ExpectedSecret, KubernetesObject } from "../../../model/facts.ts";
import type { LossSettings } from "../operations/machine-loss.ts";
import type { SharedServices } from "../resources/cluster-plan.ts";
import { metricsRoute } from "../resources/services/metrics.ts";
import { allowEgress } from "../resources/services/objects.ts";
import {
  clusterAccess,
  derivedInto,
  pushedInto,
  pushedOnce,
  type Source,
  secretsAccount,
} from "../resources/services/secrets.ts";
import { registrarAccount, type VaultServer } from "../resources/services/vault.ts";
import type { DownstreamCluster } from "./downstream-cluster.ts";
import { appsOf, type Site } from "./implied-addons.ts";
import { metricsReceiverOf } from "./management.ts";
import { isMetricsLogin, sourceOf } from "./secret-sources.ts";
import { planBucket } from "./services/bucket.ts";
import { planDns } from "./services/dns.ts";
import { addHypervisorCredentials, planHypervisorAccess, planMachineLoop } from "./services/machines.ts";
import { Sources } from "./services/sources.ts";
import { planVaultRegistration, planVaultServer } from "./services/vault.ts";
import type { StackSecret } from "./stack-secrets.ts";

interface Services {
  /** Secrets and objects for all clusters. Undefined if no cluster needs the namespace of the services. */
  shared?: SharedServices;
  /** Objects that come and go with a cluster. */
  byCluster: Record<string, KubernetesObject[]>;
  /** Objects for Argo CD in the management cluster. */
  apps: KubernetesObject[];
}

type AddonsByCluster = Readonly<Record<string, readonly AddonPlan[]>>;

/** @param allowedLossOf returns which data the user allows a cluster's machines to lose */
export function planServices(
  clusters: readonly DownstreamCluster[],
  addonsByCluster: AddonsByCluster,
  site: Site,
  stackSecrets: readonly StackSecret[],
  allowedLossOf: (cluster: string) => LossSettings,
): Services {
  const sources = new Sources();
  addHypervisorCredentials(site, sources);
  const vault = planVaultServer(site, sources);

  const byCluster: Services["byCluster"] = {};
  for (const cluster of clusters) {
    const addons = addonsByCluster[cluster.name] ?? [];
    byCluster[cluster.name] = withoutDuplicates([
      ...planHypervisorAccess(cluster, site, sources),
      ...planMachineLoop(cluster, addons, site, allowedLossOf(cluster.name)),
      ...servicesWithKubeconfig(cluster, addons, stackSecrets, vault, site, sources),
    ]);
  }

  // The shared part comes last, because it creates the sources that the clusters have added.
  const shared = sharedServices(sources.list(), metricsObjects(clusters, addonsByCluster, site), site);
  const kept = stackSecrets.flatMap(({ cluster, addon, secret, key, isDerived }) => {
    const source = shared?.secrets.find(({ configKey }) => configKey === key);
    // A guard refuses to change an encryption key.
    return isDerived && source && !source.encrypts ? { cluster, addon, secret, source } : [];
  });
  if (shared && kept.length > 0) shared.kept = kept;
  return { ...(shared && { shared }), byCluster, apps: pushedApplications(clusters, site) };
}

/** Returns the services that connect to a cluster's API, and the copy of its kubeconfig that they use. */
function servicesWithKubeconfig(
  cluster: DownstreamCluster,
  addons: readonly AddonPlan[],
  stackSecrets: readonly StackSecret[],
  vault: VaultServer | undefined,
  site: Site,
  sources: Sources,
): KubernetesObject[] {
  const { name } = cluster;
  const delivery = (secret: ExpectedSecret): KubernetesObject[] => {
    const source = sourceOf(name, secret, site);
    const uses = stackSecrets.filter(({ cluster, key }) => cluster === name && key === source.secret?.configKey);
    const derived = uses.find(({ isDerived }) => isDerived);
    if (derived) return derivedInto(name, { ...secret, random: derived.secret.random }, sources.add(source));
    const push = uses.some(({ canHaveOtherKey }) => canHaveOtherKey) ? pushedOnce : pushedInto;
    return push(name, secret, sources.add(source));
  };
  const services = [
    ...addons.flatMap((addon) => addon.secrets).flatMap(delivery),
    ...(vault ? [planVaultRegistration(cluster, vault, site, sources)] : []),
    ...planDns(name, addons, site, sources),
    ...planBucket(cluster, site, sources),
  ];
  return services.length > 0 ? [...clusterAccess(name), ...services] : [];
}

/** Returns the route that receives metrics, with a password for each cluster that sends them. */
function metricsObjects(
  clusters: readonly DownstreamCluster[],
  addonsByCluster: AddonsByCluster,
  site: Site,
): KubernetesObject[] {
  const passwordSources: Record<string, string> = {};
  for (const { name } of clusters) {
    const login = addonsByCluster[name]?.flatMap((addon) => addon.secrets).find(isMetricsLogin);
    if (login) passwordSources[name] = sourceOf(name, login, site).name;
  }
  const receiver = metricsReceiverOf(site);
  return receiver && Object.keys(passwordSources).length > 0 ? metricsRoute(receiver, passwordSources) : [];
}

function sharedServices(sources: Source[], metrics: KubernetesObject[], site: Site): SharedServices | undefined {
  if (sources.length === 0) return undefined;
  return {
    secrets: sources.flatMap(({ secret }) => secret ?? []),
    objects: [
      secretsAccount(),
      ...(site.offers["network-policies"] ? [allowEgress(servicesNamespace)] : []),
      ...(site.downstream.vault ? [registrarAccount()] : []),
      ...sources.flatMap(({ objects }) => objects),
      ...metrics,
    ],
  };
}

/** Returns the object with which the management cluster's Argo CD deploys to the clusters that have `apps: push`. */
function pushedApplications(clusters: readonly DownstreamCluster[], { downstream, offers }: Site): KubernetesObject[] {
  const targets = clusters
    .filter(({ config }) => appsOf(config, downstream) === "push")
    .map(({ name, config }) => ({ name, layout: appsLayoutOf(config, downstream) }));
  return offers.argocd && targets.length > 0 ? [clusterApps(targets, offers.argocd.repository, false)] : [];
}

/** Several add-ons can expect the same Secret, or Secrets in the same namespace. */
function withoutDuplicates(objects: readonly KubernetesObject[]): KubernetesObject[] {
  return [...new Map(objects.map((object) => [`${object.kind} ${object.metadata.name}`, object])).values()];
}
