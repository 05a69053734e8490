/**
 * Plans the downstream clusters of a management cluster: everything that is known before the first resource is
 * registered.
 */

import { publishedInstaller } from "../../../../components/talos-image/image-names.ts";
import { type ImagePlan, planImage } from "../../../../components/talos-image/image-plan.ts";
import type { AddonPlan } from "../../../addons/addon.ts";
import { deliveryNamed } from "../../../addons/delivery/delivery.ts";
import { offersOf } from "../../../addons/plan/offers.ts";
import { chartVersionOf } from "../../../addons/versions/chart-version.ts";
import { catalogue } from "../../../catalogue/index.ts";
import { cli, settingsPlace } from "../../../config/command-name.ts";
import {
  type DownstreamClusterConfig,
  type DownstreamConfig,
  pathOf,
  type SharedConfig,
} from "../../../config/index.ts";
import { type Problem, problemIf, toEnable } from "../../../config/problems.ts";
import { downstreamRollout } from "../../../config/rollout.ts";
import { defaultsOf } from "../../../model/defaults/defaults.ts";
import { clusterLabel, sorted } from "../../../model/downstream-names.ts";
import { factoryMirror } from "../../../model/factory-mirror.ts";
import type { DeployedDownstream } from "../../../model/facts.ts";
import type { MaybeObserved } from "../../../model/observed.ts";
import { receiverWarnings } from "../../../program/plan/guards/addons/alert-receivers.ts";
import { addonWarnings } from "../../../program/plan/guards/upgrades/version-changes.ts";
import { releaseNameProblems } from "../../../program/plan/release-name.ts";
import type { Delivered } from "../../../program/read/delivered.ts";
import { bucketOf } from "../../backups/plan/settings.ts";
import { downstreamEngine } from "../../gitops/delivery/repository-folders.ts";
import { downstreamRouterOf, downstreamRouterProblems } from "../../router/plan/router-access.ts";
import { type VyosPlan, vyosCommands } from "../../router/resources/router-vyos.ts";
import { downstreamVersionProblems } from "../guards/version-changes.ts";
import { tagsOnHost } from "../infrastructure/cluster-api.ts";
import { accessWarnings } from "../infrastructure/cluster-api-access.compat.ts";
import type { DeployedAccess } from "../infrastructure/cluster-api-access.ts";
import { withAccess } from "../infrastructure/cluster-api-access.ts";
import { machineHosts, machineStorages, placedGroups } from "../infrastructure/cluster-api-hosts.ts";
import { clusterApiMachines } from "../infrastructure/infrastructures.ts";
import { firewallTag } from "../infrastructure/template-firewall.ts";
import type { MachineTemplate } from "../infrastructure/vm-template.ts";
import { autoscalerChart } from "../resources/autoscaler.ts";
import { type DownstreamObjects, objectsFromGit, planDownstreamCluster } from "../resources/cluster-plan.ts";
import { applicationsOf } from "../resources/crossplane/applications.ts";
import { tenantClusterComposition } from "../resources/crossplane/composition.ts";
import { credentialsPolicy } from "../resources/crossplane/credentials-policy.ts";
import { platformServiceComposition, platformServiceDefinition } from "../resources/crossplane/platform-service.ts";
import { crossplaneAccess } from "../resources/crossplane/role.ts";
import { tenantCluster, tenantClusterDefinition } from "../resources/crossplane/tenant-cluster.ts";
import { tenantPolicy } from "../resources/crossplane/tenant-policy.ts";
import type { Inputs } from "../resources/new-machines.ts";
import { reservedNameProblems } from "../resources/reserved-names.ts";
import { hasOtherWriters, providerFallback, providerWarning, withStrategy } from "../resources/rollout-strategy.ts";
import { snapshotObjects } from "../resources/services/snapshots.ts";
import type { BackupSite } from "./backups.ts";
import type { DownstreamAddresses, DownstreamCluster } from "./downstream-cluster.ts";
import { extensionWarnings, waitingExtensions } from "./extensions.ts";
import { firewallProblems, machineFirewall } from "./firewall.ts";
import { addressProblems, linkProblems } from "./fixed-addresses.ts";
import { groupProblems, groupWarnings } from "./group-problems.ts";
import { metricsWarnings, type Site } from "./implied-addons.ts";
import { groupsOf } from "./machine-groups.ts";
import { planDownstreamAddresses, unusedAddresses } from "./network/downstream.ts";
import { downstreamVyosPlan } from "./network/router-downstream.ts";
import { checkDownstreamConfigurations, unquotedPatchWarnings } from "./patch-checks.ts";
import { machinePlacement } from "./placement.ts";
import { annotationsOf, type Platform, type PlatformPart, type PlatformTarget, planPlatform } from "./platform.ts";
import { ownPoolProblems } from "./resource-pools.ts";
import { type RouteSite, routeProblems } from "./route.ts";
import { serviceProblems, tenantProblems } from "./service-problems.ts";
import { planServices } from "./services.ts";
import { planStackSecrets, type StackSecret } from "./stack-secrets.ts";
import { formFindings, keptForms } from "./talos-form.compat.ts";
import { ignoresConfiguration, talosPlatformWarnings } from "./talos-platform.ts";
import { unquotedPatchesOf } from "./unquoted-patches.compat.ts";

export interface Downstream extends DownstreamObjects, Pick<Platform, "addons" | "addonFacts" | "files"> {
  /** VM templates on Proxmox, one for each release in use. Tenants and commits can use all releases. */
  templates: MachineTemplate[];
  /** Commands for a VyOS router that connects them, for the user. */
  router: string;
  /** The same configuration, to be applied by the program. */
  routerPlan: VyosPlan;
  wait: boolean;
  /** With the defaults that apply to the deployed clusters. */
  settings: DownstreamConfig;
  stackSecrets: StackSecret[];
  /** Talos versions whose machines keep their deployed form. @default no version in use has two forms */
  keptForms?: string[];
  warnings: string[];
}

interface Management extends RouteSite, Pick<BackupSite, "backups"> {
  shared: SharedConfig;
  /** Releases in the file of the stack `shared`, including unpublished ones. @default those in `shared` */
  writtenReleases?: SharedConfig["releases"];
  addons: readonly AddonPlan[];
  /** Names and IDs of clusters with their own stacks. */
  taken: { names: readonly string[]; ids: readonly number[] };
  /** Whether a management cluster with a smaller ID also has VM templates. */
  hasOlderTemplates: boolean;
  /** Its running downstream clusters, by name. @default unknown */
  running?: ReadonlyMap<string, DeployedDownstream>;
  /** Tells which hosts are available. @default all are */
  observed?: MaybeObserved;
  /** Defaults that its clusters on Proxmox VE were created without. @default none */
  access?: DeployedAccess | undefined;
  /** @default nothing was delivered */
  delivered?: Delivered;
  /** Returns the Talos versions that were deployed with their own form. @default none */
  forms?: () => string[];
  /** Installers with digests. The others have none. */
  installers: readonly string[];
}

/** Plans the downstream clusters of a stack; paths of problems are relative to `orrery:cluster`. */
export function planDownstream(management: Management): { downstream?: Downstream; problems: Problem[] } {
  const { config, shared } = management;
  const downstream = config.downstream && withAccess(config.downstream, shared, management.access);
  // If Git takes over, a commit can add the first cluster.
  if (
    !downstream ||
    (Object.keys(downstream.clusters).length === 0 && (!downstream.takesOver || downstream.crossplane))
  ) {
    const problems = problemIf(downstream?.crossplane, {
      path: "downstream.crossplane",
      value: true,
      message: `requires a downstream cluster in ${settingsPlace()}, because tenants get their add-ons from its profiles`,
      hint: "add a cluster below downstream.clusters, or remove this setting",
    });
    return { problems };
  }
  const { plans, claims, problems } = planDownstreamAddresses(downstream);
  const infrastructures = infrastructuresOf(downstream, config.release);
  const engine = downstreamEngine([...management.provided, ...config.provided]);
  problems.push(
    ...engineProblems(downstream, management.provided),
    ...problemIf(downstream.takesOver && !engine, {
      path: "downstream.takesOver",
      value: true,
      message: "requires Argo CD or Flux in the management cluster",
      hint: "enable addons.argocd or addons.flux",
      edits: [toEnable("argocd"), toEnable("flux")],
    }),
    ...problemIf(downstream.login && !config.machine.oidc, {
      path: "downstream.login",
      message: "has no issuer",
      hint: "set machine.oidc",
    }),
    ...addressProblems(downstream, claims, management.running),
    ...linkProblems(downstream, management.running),
    ...downstreamRouterProblems(config, shared),
    ...nameServerProblems(downstream, shared),
    ...firewallProblems({ ...downstream, firewall: config.downstream?.firewall }, shared),
    ...infrastructures.flatMap(({ machines, clusters }) => machines.problems(downstream, shared, clusters)),
  );
  const targets = Object.entries(downstream.clusters).flatMap(([name, cluster]): PlatformTarget[] => {
    const path = pathOf(["downstream", "clusters", name]);
    problems.push(...clusterProblems(name, cluster, path, management));
    const releaseName = cluster.release ?? config.release;
    const release = shared.releases[releaseName];
    const addresses = plans[name];
    if (!release) return [];
    problems.push(
      ...downstreamVersionProblems(name, `${path}.release`, releaseName, management.running?.get(name), release),
    );
    if (!addresses) return [];
    const registryMirrors = { ...factoryMirror(release), ...shared.registryMirrors };
    return [{ name, config: cluster, labels: cluster.labels, release, releaseName, addresses, registryMirrors }];
  });
  const site: Site & BackupSite = {
    ...management,
    downstream,
    offers: offersOf(config),
    ...placeOf(downstream, shared),
  };
  const platform = planPlatform(targets, config, site, management.delivered, management.observed);
  problems.push(...serviceProblems(site, platform.addons), ...tenantProblems(site, management.running));
  const withCapsuleProxy = targets.filter(({ name }) =>
    platform.addons[name]?.some((addon) => addon.name === "capsule-proxy"),
  );
  problems.push(...platform.problems, ...routeProblems(withCapsuleProxy, platform.objects, management));
  const earlier = ((hasOtherWriters(downstream) && management.delivered?.()) || []) as readonly Inputs[];
  const isNeeded = downstream.crossplane || tenantsOf(downstream).length > 0;
  const usable =
    isNeeded || downstream.takesOver ? Object.values(shared.releases) : targets.map(({ release }) => release);
  const kept = keptForms(
    downstream,
    usable.map(({ talos }) => talos),
    management.forms ?? (() => []),
  );
  const forms = formFindings(downstream, management.addons, kept);
  problems.push(...forms.problems);
  const planned = targets
    .map((target) =>
      argsOf(
        { ...target, keptForms: kept, ...unquotedPatchesOf(target.name, management.delivered?.() ?? []) },
        planImage(target.release, shared.proxmox),
        downstream,
        management,
        platform.parts[target.name],
      ),
    )
    .map((args) => withStrategy(args, apiOf(args.config, downstream) === "tenant-cluster", downstream, earlier));
  problems.push(...ownPoolProblems(downstream, shared));
  problems.push(...planned.flatMap((cluster) => groupProblems(cluster, downstream, shared)));
  const configurations = planned.map(checkDownstreamConfigurations);
  problems.push(...configurations.flatMap((checked) => checked.problems));
  const stackSecrets = planStackSecrets(platform.addons, site, management);
  const services = planServices(planned, platform.addons, site, stackSecrets, (name) => ({
    ...downstreamRollout(config, name),
    allowDataLoss: config.allowDataLoss,
  }));
  const base = isNeeded && planned[0] ? withStrategy(planned[0], true, downstream, earlier) : undefined;
  const isUnchecked = !downstream.controlPlaneUpdates && [base, ...planned].some((args) => args?.waitsForUp === false);
  const router = downstreamRouterOf(config, shared);
  const { network } = downstream;
  const free = downstream.crossplane ? unusedAddresses(downstream).map((each) => [each.clusterName, each]) : [];
  const routerPlan = downstreamVyosPlan({
    managementId: config.id,
    network,
    // A commit must leave nothing for `up` to do, not even the name in a description.
    plans: downstream.takesOver ? tenantAddresses(downstream) : { ...Object.fromEntries(free), ...plans },
    ...(router ? { router } : {}),
  });
  return {
    downstream: {
      clusters: planned.map((args) => {
        const own = platform.addonFacts[args.name] ?? management.facts;
        const charts = { [autoscalerChart.name]: chartVersionOf(autoscalerChart.name, autoscalerChart, own) };
        const release = { ...args.release, charts };
        const plan = planDownstreamCluster({ ...args, release, defaults: defaultsOf(own) });
        const [backups, bucket] = [platform.backups[args.name], bucketOf(config)];
        const snapshots = backups && bucket ? snapshotObjects(args.name, management.facts, bucket) : [];
        const { overrideBudgets, drainTimeoutSeconds } = downstreamRollout(config, args.name);
        return {
          ...plan,
          ...(overrideBudgets?.length ? { drains: { overrideBudgets, drainTimeoutSeconds } } : {}),
          services: [...(services.byCluster[args.name] ?? []), ...snapshots],
          ...(backups ? { backups } : {}),
          ...(downstream.takesOver ? { fromGit: objectsFromGit(plan, engine) } : {}),
          ...(apiOf(args.config, downstream) === "tenant-cluster" ? { tenant: tenantCluster(args) } : {}),
          ...(args.config.createdBy === "tenant" ? { isByTenant: true as const } : {}),
          ...providerFallback(args, downstream),
        };
      }),
      services: services.shared,
      settings: downstream,
      stackSecrets,
      addons: platform.addons,
      addonFacts: platform.addonFacts,
      templates: machineTemplates(planned, downstream, management),
      platform: [...platform.objects, ...services.apps],
      files: platform.files,
      interfaces: base ? tenantInterfaces(base, management, downstream) : [],
      router: vyosCommands(routerPlan),
      routerPlan,
      delivery: downstream.delivery,
      wait: downstream.wait,
      ...(kept && { keptForms: kept }),
      warnings: [
        ...forms.warnings,
        ...planned.flatMap(unquotedPatchWarnings),
        ...configurations.flatMap((checked) => checked.warnings),
        ...accessWarnings(downstream),
        ...planned.flatMap((cluster) => groupWarnings(cluster, shared)),
        ...platform.warnings,
        ...planned.flatMap(extensionWarnings),
        ...planned.flatMap(talosPlatformWarnings),
        ...(isUnchecked ? [providerWarning] : []),
        ...targets.flatMap(({ name }) => metricsWarnings(name, site)),
        ...targets.flatMap(({ name }) =>
          [
            ...addonWarnings(platform.addons[name] ?? []),
            ...receiverWarnings(platform.addons[name] ?? [], config.provided),
          ].map((text) => `cluster ${name}: ${text}`),
        ),
      ],
    },
    problems,
  };
}

function nameServerProblems({ network }: DownstreamConfig, { dns }: SharedConfig): Problem[] {
  if ((network.dnsServers ?? dns.servers).some((address) => !address.includes(":"))) return [];
  const message = "has no IPv4 address, and downstream clusters have no IPv6";
  return [{ path: "downstream.network.dnsServers", message, allowed: "DNS servers with IPv4 addresses" }];
}

function infrastructuresOf({ clusters }: DownstreamConfig, usual: string) {
  const users = Object.entries(clusters).map(([name, cluster]) => ({ name, release: usual, ...cluster }));
  return Object.entries(Object.groupBy(users, ({ infrastructure }) => infrastructure)).map(([name, group]) => ({
    machines: clusterApiMachines[name as keyof typeof clusterApiMachines],
    clusters: group,
  }));
}

function placeOf(downstream: DownstreamConfig, shared: SharedConfig) {
  const { hosts, storage } = machineHosts(downstream, shared);
  return { hosts, storage };
}

function argsOf(
  { labels: _, ...target }: PlatformTarget & Pick<DownstreamCluster, "keptForms" | "unquotedPatches">,
  image: ImagePlan,
  downstream: DownstreamConfig,
  management: Management,
  part: PlatformPart = { selection: { labels: {}, annotations: {} }, requirements: [] },
): DownstreamCluster {
  const { config, shared, installers } = management;
  return {
    ...target,
    ...part,
    groups: placedGroups(target.config, machineHosts(downstream, shared)),
    installer: installerOf(image, installers),
    templateTags: tagsOf(image, management),
    managementId: config.id,
    ...(downstream.login ? { oidc: config.machine.oidc } : {}),
    ...placeOf(downstream, shared),
    hosts: machinePlacement(downstream, shared, management.observed).hosts,
    dnsServers: downstream.network.dnsServers ?? shared.dns.servers.filter((address) => !address.includes(":")),
    // Another patch would replace all machines, and `render` has no state that shows whether a cluster exists.
    ntpServers: shared.ntpServers,
    downstream,
  };
}

function machineTemplates(
  clusters: readonly DownstreamCluster[],
  downstream: DownstreamConfig,
  management: Management,
): MachineTemplate[] {
  const { crossplane, takesOver, proxmox } = downstream;
  const { hosts, storageOn, isLocal } = machineHosts(downstream, management.shared);
  const { releases, proxmox: site } = management.shared;
  const onProxmox = clusters.filter(({ config }) => config.infrastructure === "proxmox");
  const all = (crossplane || takesOver) && proxmox ? Object.values(releases) : onProxmox.map(({ release }) => release);
  const others = isLocal()
    ? hosts.slice(1)
    : onProxmox.flatMap(groupsOf).flatMap(({ templateHost }) => templateHost ?? []);
  const pool = proxmox?.templatePool || undefined;
  const firewall = firewallOf(management);
  const templates = all.flatMap((release) => {
    const image = planImage(release, site);
    const base = [image.name, ...firewallTags(management)].join("-");
    return [undefined, ...others].map((own): MachineTemplate => {
      const [name, host] = own ? [`${base}-${own}`, own] : [base, hosts[0] ?? ""];
      const tags = tagsOnHost(tagsOf(image, management), own);
      return {
        name,
        tags,
        release,
        image: image.published,
        host,
        storage: storageOn(host),
        pool,
        ...(firewall && { firewall }),
      };
    });
  });
  return [...new Map(templates.map((template) => [template.name, template])).values()];
}

/**
 * Returns the tags with which Cluster API finds the VM template for an image. It does not clone if another template has
 * the same ones, and would replace all machines if deployed ones changed.
 */
function tagsOf({ name }: ImagePlan, management: Management): string[] {
  const { config, running, hasOlderTemplates } = management;
  const [deployed] = [...(running?.values() ?? [])].flatMap(({ templateTag }) => templateTag ?? []);
  return [
    deployed ?? (hasOlderTemplates ? `orrery-template-${config.id}` : "orrery-template"),
    name,
    ...firewallTags(management),
  ];
}

function firewallOf({ config: { downstream }, shared, facts, access }: Management) {
  return downstream && machineFirewall(withAccess(downstream, shared, access), shared, facts.addresses);
}

function firewallTags(management: Management): string[] {
  const firewall = firewallOf(management);
  return firewall ? [firewallTag(firewall)] : [];
}

function installerOf({ published: { installer } }: ImagePlan, installers: readonly string[]): string {
  return publishedInstaller(installer, installers) ?? installer;
}

function apiOf(cluster: DownstreamClusterConfig, downstream: DownstreamConfig): DownstreamConfig["writeAs"] {
  return cluster.createdBy === "tenant" ? "tenant-cluster" : (cluster.writeAs ?? downstream.writeAs);
}

function tenantsOf(downstream: DownstreamConfig): string[] {
  return Object.entries(downstream.clusters)
    .filter(([, cluster]) => apiOf(cluster, downstream) === "tenant-cluster")
    .map(([name]) => name);
}

/** Returns the definitions of the self-service APIs, with all releases and IDs that a cluster can have. */
function tenantInterfaces(base: DownstreamCluster, management: Management, downstream: DownstreamConfig) {
  const { config, shared, facts, provided, installers } = management;
  // Outputs of the stack `shared` arrive with their keys in any order.
  const releases = Object.fromEntries(
    Object.entries(sorted(shared.releases)).map(([name, release]) => {
      const image = planImage(release, shared.proxmox);
      return [name, { release, installer: installerOf(image, installers), templateTags: tagsOf(image, management) }];
    }),
  );
  const blocks = Object.fromEntries(
    Object.values(tenantAddresses(downstream)).map((addresses) => [
      addresses.clusterId,
      {
        addresses,
        annotations: annotationsOf(addresses, downstream, facts),
        vmIdCount: downstream.clusters[addresses.clusterName]?.vmIdCount,
      },
    ]),
  );
  const own = shared.releases[config.release];
  const isUnfit = own && (waitingExtensions(own).length > 0 || ignoresConfiguration(base.config.infrastructure, own));
  const usual = isUnfit ? base.releaseName : config.release;
  const metal = Object.keys(releases).filter((name) => ignoresConfiguration("proxmox", shared.releases[name]));
  const applied = Object.values(downstream.clusters).flatMap((each) =>
    downstream.delivery === "direct" && each.createdBy !== "tenant" && apiOf(each, downstream) === "tenant-cluster"
      ? each.id
      : [],
  );
  const applications = applicationsOf(catalogue(), facts, downstream.domain ?? facts.domain);
  return [
    ...crossplaneAccess(),
    ...tenantPolicy(downstream),
    ...credentialsPolicy(),
    tenantClusterDefinition(Object.keys(releases), usual, metal, base.waitsForUp ? applied : undefined),
    tenantClusterComposition(base, releases, blocks, {
      hosts: placeOf(downstream, shared).hosts,
      storages: machineStorages(downstream, shared),
    }),
    // Only Sveltos can deliver services.
    ...(provided.includes("delivery:sveltos")
      ? [platformServiceDefinition(applications), platformServiceComposition(applications)]
      : []),
  ];
}

/** Returns the addresses of every ID that a tenant's cluster can have. */
function tenantAddresses(downstream: DownstreamConfig): Record<string, DownstreamAddresses> {
  const all = [...Object.values(planDownstreamAddresses(downstream).plans), ...unusedAddresses(downstream)];
  return Object.fromEntries(all.map((addresses) => [`tenant-${addresses.clusterId}`, addresses]));
}

function engineProblems(downstream: DownstreamConfig, provided: readonly string[]): Problem[] {
  const { crossplane, platform, writeAs } = downstream;
  const tenants = tenantsOf(downstream);
  const hasCrossplane = provided.includes("crd:apiextensions.crossplane.io");
  return [
    ...problemIf(!provided.includes(`delivery:${platform}`), {
      path: "downstream.clusters",
      message: "have no network, because no engine in the management cluster installs their add-ons",
      hint: `enable addons.${platform}`,
      edits: [toEnable(platform)],
    }),
    ...problemIf(!deliveryNamed(platform).findsClusters && !provided.includes("crd:external-secrets.io"), {
      path: "downstream.platform",
      value: platform,
      message: "requires external-secrets in the management cluster, which registers each cluster with Argo CD",
      hint: "enable addons.external-secrets",
      edits: [toEnable("external-secrets")],
    }),
    ...problemIf(crossplane && platform !== "sveltos", {
      path: "downstream.crossplane",
      value: true,
      message: "requires Sveltos, which installs the platform and the services of tenants",
      hint: "set downstream.platform to sveltos",
    }),
    ...problemIf(crossplane && !hasCrossplane, {
      path: "downstream.crossplane",
      value: true,
      message: "requires Crossplane in the management cluster",
      hint: "enable addons.crossplane",
      edits: [toEnable("crossplane")],
    }),
    ...problemIf(tenants.length > 0 && !hasCrossplane, {
      path: writeAs === "tenant-cluster" ? "downstream.writeAs" : `downstream.clusters.${tenants[0]}.writeAs`,
      value: "tenant-cluster",
      message: `requires Crossplane in the management cluster, which creates the clusters of TenantCluster objects (${tenants.join(", ")})`,
      hint: "enable addons.crossplane, or set it to cluster-api",
      edits: [toEnable("crossplane")],
    }),
  ];
}

function clusterProblems(
  name: string,
  cluster: DownstreamClusterConfig,
  path: string,
  { config, shared, writtenReleases, facts, taken, provided, running }: Management,
): Problem[] {
  const { infrastructure, release: releaseName = config.release } = cluster;
  const owner = cluster.labels[clusterLabel] ?? name;
  const before = running?.get(name)?.infrastructure ?? infrastructure;
  const machineNames = new RegExp(`^${name}-(control-plane|workers)-[a-z0-9-]+$`);
  return [
    ...reservedNameProblems(name, path, config.provided),
    ...problemIf([...taken.names, facts.name].includes(name), {
      path,
      value: name,
      message: "is already the name of another cluster",
      allowed: "another name",
    }),
    ...problemIf(taken.ids.includes(cluster.id), {
      path: `${path}.id`,
      value: cluster.id,
      message: "is the ID of a cluster with its own stack",
    }),
    // A published release is usable even if the file no longer has it.
    ...(Object.hasOwn(shared.releases, releaseName)
      ? []
      : releaseNameProblems(`${path}.release`, releaseName, writtenReleases ?? shared.releases, shared.releases)),
    ...problemIf(owner !== name, {
      path: `${path}.${pathOf(["labels", clusterLabel])}`,
      value: owner,
      message: "is the label by which Cluster API finds the objects of a cluster",
      allowed: name,
      hint: "remove it",
    }),
    ...problemIf(before !== infrastructure, {
      path: `${path}.infrastructure`,
      value: infrastructure,
      message: `the machines of ${name} cannot move while the cluster exists`,
      allowed: before,
      hint: "add another cluster, move the workloads, then remove this one",
    }),
    ...cluster.replace.flatMap((machine, index) =>
      problemIf(!machineNames.test(machine), {
        path: `${path}.replace[${index}]`,
        value: machine,
        message: `is not a machine of ${name}`,
        allowed: `a name such as ${name}-workers-x7k2p; to list them, run ${cli("kubectl")} get machines --namespace ${name}`,
      }),
    ),
    ...problemIf(!provided.includes(`infrastructure:${infrastructure}`), {
      path: `${path}.infrastructure`,
      value: infrastructure,
      message: "the management cluster has no provider that can create machines there",
      hint: `enable addons.cluster-api-operator, with ${infrastructure} in its settings.infrastructure`,
    }),
    ...problemIf(!config.downstream?.[infrastructure], {
      path: `downstream.${infrastructure}`,
      message: `is required for cluster ${name}`,
      allowed: clusterApiMachines[infrastructure].requiredSettings,
    }),
  ];
}
