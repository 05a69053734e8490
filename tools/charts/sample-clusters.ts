/** Clusters for the catalogue check: those of the stack files, and variations with other nodes. */
import { join } from "node:path";
import { type Defaults, nextDefaults } from "../../src/config/defaults.ts";
import type { DownstreamConfig } from "../../src/config/downstream.ts";
import { type ClusterConfig, clusterSchema } from "../../src/config/index.ts";
import { readStackFiles, type StackFiles } from "../../src/config/load.ts";
import { type ClusterPlan, planCluster } from "../../src/program/plan/plan.ts";

/** A cluster with a title for messages. */
export interface NamedCluster {
  cluster: ClusterPlan;
  title: string;
}

/** Uses the clusters' own names as titles. */
export function named(plans: readonly ClusterPlan[]): NamedCluster[] {
  return plans.map((cluster) => ({ cluster, title: cluster.facts.name }));
}

const examples = join(import.meta.dirname, "../../examples");

/** Reads the stack files of a folder with other defaults. @param defaults by default, those of the source code */
export function newestSite(folder: string, defaults: Defaults = nextDefaults): StackFiles {
  const site = structuredClone(readStackFiles(folder));
  for (const release of Object.values(site.shared.releases)) release.defaults = defaults;
  return site;
}

/** Plans the clusters of a folder, and those of the examples. */
export function plannedClusters(folder: string, defaults?: Defaults): ClusterPlan[] {
  const site = newestSite(folder, defaults);
  const examples = Object.entries(exampleClusters()).filter(([stack]) => !(stack in site.clusters));
  return [...Object.keys(site.clusters).map((stack) => planCluster(stack, site)), ...examples.map(([, plan]) => plan)];
}

/**
 * Plans the clusters of the examples separately, because their IDs and releases can conflict with those of a folder.
 */
function exampleClusters(): Record<string, ClusterPlan> {
  return { home: homeCluster(), frr: frrCluster() };
}

/** Returns a cluster with older releases, for which some add-ons pin other chart versions. */
export function olderReleases(): NamedCluster[] {
  const home = homeCluster();
  const { gatewayApi: _, ...release } = home.facts.release;
  const later = ["1.33.0", "1.34.0", "1.35.0"].map((kubernetes) => ({ kubernetes }));
  return [{ kubernetes: "1.32.0", cilium: "1.19.11" }, ...later].map((older) => ({
    cluster: { ...home, facts: { ...home.facts, release: { ...release, ...older } } },
    title: `home with Kubernetes ${older.kubernetes}`,
  }));
}

export function platformExample(): ClusterPlan {
  return planCluster("sol", newestSite(join(examples, "platform")));
}

/** Returns a cluster with Spegel beside a registry mirror, and with a zone of PowerDNS above its domain. */
export function clusterWithServices(): NamedCluster {
  const { shared } = newestSite(join(examples, "fleet"));
  const addons = {
    spegel: true,
    openebs: { settings: { defaultClass: true } },
    "cloudnative-pg": true,
    powerdns: { settings: { zones: ["example.net"] } },
    "external-dns-powerdns": { settings: { url: "http://powerdns-api.powerdns.svc:8081" } },
  };
  const network = { mode: "vlan" };
  const sol = clusterSchema.parse({ id: 101, release: "stable", domain: "sol.example.net", network, addons });
  const registryMirrors = { "docker.io": ["https://mirror.example.net"] };
  const cluster = planCluster("sol", { shared: { ...shared, registryMirrors }, clusters: { sol } });
  return { cluster, title: "sol with a mirror and a name server" };
}

/** The cluster of `examples/home` with the catalogue's chart versions and direct delivery, which every add-on accepts. */
function homeCluster(): ClusterPlan {
  const { shared, clusters } = newestSite(join(examples, "home"));
  for (const release of Object.values(shared.releases)) delete release.charts;
  // The checks also cover the Secrets that the example reads from Infisical.
  for (const entry of Object.values(clusters.home?.addons ?? {})) {
    if (typeof entry === "object") entry.existingSecrets = false;
  }
  return planCluster("home", {
    shared,
    clusters: { home: { ...(clusters.home as ClusterConfig), delivery: "direct" } },
  });
}

/** The cluster of `examples/frr` by the name of the folder, because the project's own have its name. */
function frrCluster(): ClusterPlan {
  const { shared, clusters } = newestSite(join(examples, "frr"));
  return planCluster("frr", { shared, clusters: { frr: { ...(clusters.luna as ClusterConfig), name: "frr" } } });
}

/**
 * Returns the management clusters of a folder with other settings: one variation with clusters on Harvester, a Gateway
 * and a tenant interface, and one with a larger platform that Argo CD delivers.
 */
export function variedDownstream(folder: string): NamedCluster[] {
  const { shared, clusters } = newestSite(folder);
  return Object.entries(clusters).flatMap(([stack, config]) => {
    const { downstream, release } = config;
    if (!downstream || Object.keys(downstream.clusters).length === 0) return [];
    const addons = { ...config.addons, ...addonsForDownstream } as typeof config.addons;
    const planned = (varied: DownstreamConfig) => {
      // This Gateway has no listener for passthrough.
      const changed = { ...config, addons, downstream: { ...varied, kubeRoutePassthrough: false } };
      return planCluster(stack, { shared, clusters: { ...clusters, [stack]: changed } });
    };
    return [
      { cluster: planned(otherDownstream(downstream, release)), title: `${stack} with other settings` },
      { cluster: planned(argoDownstream(downstream)), title: `${stack} with platforms by argocd` },
    ];
  });
}

/** Returns variations of the clusters with other nodes and addresses, one per Kubernetes version. */
export function otherClusters(folder: string): NamedCluster[] {
  const { shared, clusters } = newestSite(folder);
  const plans = new Map(Object.keys(clusters).map((stack) => [planCluster(stack, { shared, clusters }), stack]));
  return firstsOf([...plans.keys()]).flatMap((plan) =>
    Object.entries(otherNodes).map(([what, nodes]) => {
      const stack = plans.get(plan) as string;
      const { downstream, ...config } = plan.config;
      const changed = { ...clusters, [stack]: { ...config, ...nodes } };
      return { cluster: planCluster(stack, { shared, clusters: changed }), title: `${stack} ${what}` };
    }),
  );
}

/** Returns the first cluster for each Kubernetes version. */
export function firstsOf(plans: readonly ClusterPlan[]): ClusterPlan[] {
  const versions = plans.map(({ facts }) => facts.release.kubernetes);
  return plans.filter(({ facts }, index) => versions.indexOf(facts.release.kubernetes) === index);
}

/** Nodes and addresses that no stack file has, by description. */
const otherNodes: Readonly<Record<string, Partial<ClusterConfig>>> = {
  "with taints": { nodes: { taints: [{ key: "dedicated", value: "platform", effect: "NoSchedule" }] } },
  "with one node and IPv6 alone": {
    controlPlanes: { count: 1 },
    workers: {},
    overrides: {},
    network: {
      mode: "external",
      bridge: "vmbr0",
      mtu: 1500,
      nodeSubnets: ["fd00:60::/64"],
      gateways: ["fd00:60::1"],
      vip: "fd00:60::10",
      podSubnets: ["fd00:60:240::/56"],
      serviceSubnets: ["fd00:60:96::/112"],
      loadBalancerRanges: ["fd00:60:1b::/120"],
    },
  },
};

/** Add-ons that a management cluster needs for {@link otherDownstream}. */
const addonsForDownstream = {
  crossplane: true,
  "envoy-gateway": { settings: { gateway: {} } },
  "cluster-api-operator": { settings: { infrastructure: ["proxmox", "harvester"] } },
};

/**
 * Returns the same clusters, the first one on Harvester, the others as `TenantCluster` objects, with a Gateway for
 * access.
 */
function otherDownstream(downstream: DownstreamConfig, release: string): DownstreamConfig {
  const [[first, cluster] = []] = Object.entries(downstream.clusters);
  if (!first || !cluster) return downstream;
  // A Gateway has its own certificates.
  const { kubeRouteIssuer: _, ...others } = downstream;
  const onHarvester = { infrastructure: "harvester", writeAs: "cluster-api", controlPlanes: 3 } as const;
  return {
    ...others,
    writeAs: "tenant-cluster",
    clusters: {
      ...downstream.clusters,
      [first]: { ...cluster, ...onHarvester, workers: { min: 1, max: 3 }, renewal: 1 },
    },
    harvester: {
      server: "https://harvester.example.net:6443",
      namespace: "orrery",
      network: "orrery/vlan40",
      images: { [cluster.release ?? release]: "orrery/talos" },
      sshKeyPair: "orrery/key",
    },
    kubeRoute: "envoy-gateway-system/public",
    crossplane: true,
  };
}

/** Labels that select add-ons without Secrets that do not exclude each other. */
const platformLabels = Object.fromEntries(
  `capsule cert-manager cloudnative-pg coredns metrics-server openebs reloader snapshot-controller spegel
  trust-manager volsync`
    .split(/\s+/)
    .map((name) => [name, "true"]),
);

/** Returns the same clusters with a larger platform, delivered by Argo CD. */
function argoDownstream(downstream: DownstreamConfig): DownstreamConfig {
  const labels = { ...platformLabels, istio: "ambient" };
  const clusters = Object.entries(downstream.clusters).map(([name, cluster]) => [name, { ...cluster, labels }]);
  return { ...downstream, platform: "argocd", clusters: Object.fromEntries(clusters) };
}
