/** Plans the platform of downstream clusters: the add-ons of each cluster and their delivery. */

import type { AddonPlan } from "../../../addons/addon.ts";
import { deliveryNamed } from "../../../addons/delivery/delivery.ts";
import { mergeValues } from "../../../addons/merge.ts";
import { hasAddonFile } from "../../../addons/plan/addon-folder.ts";
import { machineRequirements, planAddons } from "../../../addons/plan/addon-plan.ts";
import { ineffectiveLabels } from "../../../addons/plan/label-typos.ts";
import { withSpegelMirrors } from "../../../addons/plan/spegel-mirrors.ts";
import { managementCluster, managementReference } from "../../../addons/sveltos-cluster.ts";
import { type VersionsByAddon, withOverrides } from "../../../addons/versions/chart-version.ts";
import { catalogue } from "../../../catalogue/index.ts";
import { withAlerts } from "../../../catalogue/kube-prometheus-stack/cluster-alerts.ts";
import {
  type ClusterConfig,
  clusterSchema,
  type DownstreamConfig,
  type Problem,
  pathOf,
} from "../../../config/index.ts";
import { describe, toEnable } from "../../../config/problems.ts";
import { clusterLabel } from "../../../model/downstream-names.ts";
import type { ClusterFacts, Deployed, KubernetesObject, NodePlan } from "../../../model/facts.ts";
import { withDeployedPrefix } from "../../../program/plan/dns/annotation-prefix.compat.ts";
import { withAllowedNodes } from "../../../program/plan/kept/allowed-nodes.ts";
import { withCiliumDefaults } from "../../../program/plan/kept/cilium-defaults.ts";
import { withDeployedListeners } from "../../../program/plan/kept/listeners.ts";
import { withDeployedLogin } from "../../../program/plan/kept/spegel-login.ts";
import { withTrustedNamespaces } from "../../../program/plan/kept/trusted-namespaces.ts";
import type { Delivered } from "../../../program/read/delivered.ts";
import { registriesPatch } from "../../../talos/config/common.ts";
import { type DataBackups, withRcloneImage } from "../../backups/operations/data/record.ts";
import { alertsOf } from "../../backups/plan/alerts.ts";
import { planWithBarman } from "../../backups/plan/barman-plugin.ts";
import { withBackupAddons } from "../../backups/plan/settings.ts";
import { type ArgoPlatform, argoPlatform } from "../delivery/argocd-downstream.ts";
import {
  type DownstreamPlatform,
  downstreamFacts,
  downstreamProfiles,
  downstreamValues,
  selectingLabels,
} from "../delivery/sveltos-downstream.ts";
import { tenantLogin } from "../delivery/sveltos-spegel.ts";
import { applicationsOf } from "../resources/crossplane/applications.ts";
import { withLocalServices } from "../resources/crossplane/local-services.ts";
import { type Entry, kubeRoute } from "../resources/kube-route.ts";
import { kubeconfigReader } from "../resources/registration.ts";
import { addonPaths, orderProblems, ownNameProblems } from "./addons.ts";
import { type BackupSite, planDownstreamBackups } from "./backups.ts";
import type { DownstreamAddresses, DownstreamCluster } from "./downstream-cluster.ts";
import { downstreamKeyProblems } from "./downstream-keys.ts";
import { addonsOf, appsOf, type Site } from "./implied-addons.ts";
import { isAutoscaled, patchesByGroup } from "./machine-groups.ts";
import { unusedAddresses } from "./network/downstream.ts";
import { plannedNodes } from "./planned-nodes.ts";
import { withOwnTokenKeys } from "./volume-tokens.ts";

export interface PlatformTarget
  extends Pick<DownstreamCluster, "name" | "config" | "release" | "releaseName" | "addresses" | "registryMirrors"> {
  labels: Record<string, string>;
}

export type PlatformPart = Pick<DownstreamCluster, "registered" | "hasAgent" | "selection" | "requirements">;

export interface Platform {
  /** Add-ons of each cluster, with placeholders for values that differ between clusters. */
  addons: Record<string, readonly AddonPlan[]>;
  /** Facts of each cluster, with the versions of its charts. */
  addonFacts: Record<string, ClusterFacts>;
  /** Backups of the clusters that have any. */
  backups: Record<string, DataBackups>;
  objects: KubernetesObject[];
  /** Files that the repository must contain, as text by path, regardless of who applies their objects. */
  files: Record<string, string>;
  parts: Record<string, PlatformPart>;
  problems: Problem[];
  warnings: string[];
}

/** The engine delivers all add-ons, including those that Pulumi applies itself in other clusters. */
const entries = () => catalogue().map((addon) => ({ ...addon, directOnly: undefined }));

/** Plans the add-ons of downstream clusters. Paths of problems are relative to `orrery:cluster`. */
export function planPlatform(
  targets: readonly PlatformTarget[],
  config: ClusterConfig,
  site: Site & BackupSite,
  delivered: Delivered = () => [],
  deployed?: Deployed,
): Platform {
  const { downstream, facts: management } = site;
  const problems: Problem[] = [];
  const parts: Record<string, PlatformPart> = {};
  const addonFacts: Platform["addonFacts"] = {};
  const backups: Platform["backups"] = {};
  const platforms: DownstreamPlatform[] = [];
  const places = addonPaths(downstream, entries());
  const warnings: string[] = [];
  // Tenants get the shared profiles, whatever their number of workers.
  const hasTenants = downstream.crossplane && unusedAddresses(downstream).length > 0;
  for (const target of targets) {
    const written = configOf(target, site);
    const refused = downstreamKeyProblems(written, catalogue(), hasTenants);
    const login = { cluster: target.name, getsSecrets: Boolean(site.offers["external-secrets"]) };
    const ownConfig = withBackupAddons(
      withDeployedLogin({ ...written, acceptRisks: config.acceptRisks }, delivered, deployed, login),
      {},
    );
    const planFor = (assumesTwo: boolean) => {
      const facts = factsOf(target, downstream, management, plannedNodes(target.name, target.config, assumesTwo));
      const platformFacts = downstreamFacts(facts, downstream.crossplane);
      const plan = planWithBarman(
        ownConfig,
        (each) =>
          refused.length > 0
            ? { addons: [], problems: refused }
            : planAddons(each, platformFacts, entries(), "repository"),
        (addons) => planDownstreamBackups(target.name, ownConfig, addons, site).backups,
      );
      return { ...plan, facts, platformFacts };
    };
    const exact = planFor(hasTenants);
    // Settings that need two workers are valid for every cluster, since deployed ones can have them.
    const lenient = exact.problems.length > 0 && !hasTenants ? planFor(true) : exact;
    const { addons: planned, problems: own, facts, platformFacts } = lenient.problems.length === 0 ? lenient : exact;
    addonFacts[target.name] = withOverrides(facts, ownConfig);
    const saved = planDownstreamBackups(target.name, ownConfig, planned, site);
    if (saved.backups) backups[target.name] = withRcloneImage(saved.backups, facts);
    const { relocate, pathOfAddon, isOwn } = places(target.name);
    if (own.length === 0) warnings.push(...exact.problems.map(relocate).map(describe));
    warnings.push(...ineffectiveLabels(written, catalogue()).map(relocate).map(describe));
    const alerted = withAlerts(saved.addons, ownConfig.provided, alertsOf(saved, ownConfig));
    const place = { name: target.name, pathOfAddon };
    const prefixed = withDeployedPrefix(alerted, ownConfig, delivered, place);
    const named = withDeployedListeners(prefixed, ownConfig, delivered, { cluster: target.name, downstream: place });
    const trusting = withTrustedNamespaces(named, ownConfig, delivered, { cluster: target.name, downstream: place });
    const allowing = withAllowedNodes(trusting, ownConfig, delivered, { cluster: target.name, downstream: place });
    const kept = withCiliumDefaults(allowing, delivered, { downstream: place });
    const addons = withSpegelMirrors(withServices(kept, facts, site), facts, () =>
      patchesByGroup(target.config).map((patches) => [
        { ...registriesPatch(target.registryMirrors) },
        ...patches.flat(),
      ]),
    );
    problems.push(...(own.length > 0 ? own : saved.problems).map(relocate));
    for (const addon of addons.filter(({ secrets }) => secrets.length > 0 && !site.offers["external-secrets"])) {
      const place = pathOfAddon(addon.name);
      problems.push({
        path: isOwn(addon.name) ? place : pathOf(["downstream", "clusters", target.name, "labels"]),
        message: `the add-on ${addon.name} expects a Secret in ${target.name}, which external-secrets in the management cluster creates`,
        hint: `enable addons.external-secrets, or create the Secret yourself and set ${place}.existingSecrets to true`,
        edits: [toEnable("external-secrets")],
      });
    }
    const selecting = selectingLabels(addons);
    // The templates of Argo CD also need the values that Sveltos reads from the `Cluster` itself.
    const registered = { ...downstreamValues(facts), ...managementCluster(facts).metadata.annotations };
    const isPushed = appsOf(target.config, downstream) === "push";
    parts[target.name] = {
      ...(!deliveryNamed(downstream.platform).findsClusters || isPushed ? { registered } : {}),
      ...(addons.some(({ name }) => name === "argocd-agent") ? { hasAgent: true } : {}),
      selection: { labels: selecting, annotations: downstreamValues(facts, downstream.crossplane) },
      requirements: machineRequirements(addons),
    };
    platforms.push({
      name: target.name,
      own: { [clusterLabel]: target.name },
      labels: { ...selecting, ...target.labels },
      addons,
      facts: platformFacts,
    });
  }
  problems.push(...orderProblems(platforms, downstream));
  const { objects: engine, files } = enginePart(platforms, config, management, tenantOf(platforms, site));
  const isRegistered = Object.values(parts).some(({ registered }) => registered);
  const objects = [
    ...(isRegistered ? [kubeconfigReader()] : []),
    ...engine,
    ...(hasTenants ? tenantLogin(engine, platforms) : []),
    ...routes(platforms, downstream, management),
  ];
  const addons = withOwnTokenKeys(
    Object.fromEntries(platforms.map((platform) => [platform.name, platform.addons])),
    delivered,
  );
  problems.push(...ownNameProblems(addons, places));
  // Each cluster reports a mistake in `downstream.addons`.
  const distinct = new Map(problems.map((problem) => [JSON.stringify(problem), problem]));
  return { addons, addonFacts, backups, objects, files, parts, problems: [...distinct.values()], warnings };
}

/** Clusters offer the same applications as their management cluster. */
function withServices(addons: readonly AddonPlan[], cluster: ClusterFacts, { facts, downstream }: Site): AddonPlan[] {
  return withLocalServices(addons, cluster, () =>
    applicationsOf(catalogue(), facts, downstream.domain ?? facts.domain),
  );
}

/** Returns a cluster with Crossplane and the settings for all clusters; undefined if there are no tenants. */
function tenantOf([first]: readonly DownstreamPlatform[], site: Site): DownstreamPlatform | undefined {
  const { downstream } = site;
  if (!first || !downstream.crossplane) return undefined;
  const { crossplane = true, "crossplane-helm": helm = crossplane !== false } = downstream.addons;
  const config = clusterSchema.parse({
    id: 1,
    release: first.facts.releaseName,
    delivery: "sveltos",
  });
  config.addons = { crossplane, "crossplane-helm": !hasAddonFile("crossplane-helm") && helm };
  const { addons } = planAddons(config, first.facts, entries(), "repository");
  return { ...first, addons: withServices(addons, first.facts, site) };
}

function enginePart(
  platforms: readonly DownstreamPlatform[],
  config: ClusterConfig,
  { name }: ClusterFacts,
  tenant: DownstreamPlatform | undefined,
): ArgoPlatform {
  if (config.downstream?.platform !== "argocd") return { objects: downstreamProfiles(platforms, tenant), files: {} };
  const { argocd } = config.addons;
  const repository = typeof argocd === "object" ? argocd.settings?.repository : undefined;
  const { url = "", revision = "HEAD" } = (repository ?? {}) as { url?: string; revision?: string };
  return argoPlatform(platforms, { url, revision, folder: `clusters/${name}/downstream` });
}

function routes(
  platforms: readonly DownstreamPlatform[],
  { domain, kubeRoute: entry, kubeRouteIssuer: issuer, kubeRoutePassthrough }: DownstreamConfig,
  management: ClusterFacts,
) {
  const zone = domain ?? management.domain;
  const isNeeded = platforms.some(({ addons }) => addons.some(({ name }) => name === "capsule-proxy"));
  if (!isNeeded || zone === undefined || entry === "none") return [];
  const [namespace = "", name = ""] = entry.split("/");
  const way: Entry =
    entry === "ingress"
      ? { kind: "Ingress", parent: { name: "nginx" }, ...(issuer ? { issuer } : {}) }
      : { kind: kubeRoutePassthrough ? "TLSRoute" : "HTTPRoute", parent: { namespace, name } };
  return kubeRoute(zone, way, managementReference);
}

function configOf({ name, config, addresses, labels, releaseName }: PlatformTarget, site: Site): ClusterConfig {
  const { downstream } = site;
  const { gateway, routerAsn, announcements } = downstream.network;
  const addons = addonsOf(name, site);
  const { cilium } = addons;
  const configured = typeof cilium === "object" ? cilium : {};
  const router = { address: gateway, asn: routerAsn };
  const certificates = deliveryNamed(downstream.platform).bypassesHelm ? stableCertificates : {};
  const parsed = clusterSchema.parse({
    id: addresses.clusterId,
    release: releaseName,
    labels,
    provided: downstream.provided,
    delivery: "sveltos",
  });
  // The add-ons are already checked, and contain their files.
  return {
    ...parsed,
    ...(config.backup !== undefined && { backup: config.backup }),
    addons: {
      ...addons,
      // Each node announces load-balancer addresses to the router. Pod addresses are not announced.
      cilium: cilium !== false && {
        ...configured,
        settings: { ...(announcements === "bgp" ? { router } : {}), announcePods: false, ...configured.settings },
        values: mergeValues(certificates, configured.values ?? {}),
      },
    },
  };
}

/**
 * Argo CD renders charts repeatedly, and certificates that Helm generates would differ each time. The job's CA always lasts
 * three years, and from Cilium 1.20 on, the job fails if a certificate would outlast it.
 * Source: github.com/cilium/certgen, v0.4.6: `ValidateExpiry`, and internal/defaults/defaults.go.
 */
const stableCertificates = { hubble: { tls: { auto: { method: "cronJob", certValidityDuration: 365 } } } };

export function annotationsOf(
  addresses: DownstreamAddresses,
  downstream: DownstreamConfig,
  management: ClusterFacts,
): Record<string, string> {
  return downstreamValues(
    { ...management, addresses: withBgp(addresses, downstream, management) },
    downstream.crossplane,
  );
}

function withBgp(
  addresses: DownstreamAddresses,
  { network }: DownstreamConfig,
  management: ClusterFacts,
): ClusterFacts["addresses"] {
  if (network.announcements === "l2") return addresses;
  const bgp = {
    peer: network.gateway,
    peerAsn: network.routerAsn,
    keepaliveSeconds: 10,
    holdSeconds: 30,
    bfd: false,
    ciliumAsn: 4_220_000_000 + management.addresses.clusterId * 1000 + addresses.clusterId,
  };
  return { ...addresses, bgp };
}

function factsOf(
  target: PlatformTarget,
  downstream: DownstreamConfig,
  management: ClusterFacts,
  nodes: NodePlan[],
): ClusterFacts {
  const { name, labels, release, releaseName, addresses } = target;
  const zone = downstream.domain ?? management.domain;
  const { podsOnControlPlanes: _, charts: _charts, heldCharts, earlierVersions, ...site } = management;
  const ownOf = (versions: VersionsByAddon): VersionsByAddon =>
    Object.fromEntries(
      Object.entries(versions).flatMap(([key, version]) =>
        key.startsWith(`${name}/`) ? [[key.slice(name.length + 1), version]] : [],
      ),
    );
  return {
    ...site,
    ...(heldCharts ? { heldCharts: ownOf(heldCharts) } : {}),
    ...(earlierVersions
      ? { earlierVersions: { charts: ownOf(earlierVersions.charts), images: ownOf(earlierVersions.images) } }
      : {}),
    name,
    clusterApi: true,
    ...(isAutoscaled(target.config) ? { hasAutoscaler: true } : {}),
    ...(zone === undefined ? {} : { domain: `${name}.${zone}` }),
    labels,
    release,
    releaseName,
    addresses: withBgp(addresses, downstream, management),
    nodes,
  };
}
