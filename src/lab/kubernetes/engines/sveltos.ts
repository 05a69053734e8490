/**
 * Sveltos' addon-controller.
 * Source: github.com/projectsveltos/addon-controller, v1.13.0: controllers/handlers_helm.go (existing releases of the
 * same version are adopted; one profile per release), controllers/handlers_resources.go (objects that a profile no
 * longer contains are deleted); github.com/projectsveltos/register-mgmt-cluster, main.go.
 */
import { parse } from "yaml";
import { valueAt } from "../../../config/schema-tree.ts";
import { parseDocuments } from "../../../talos/config/configuration-diff.ts";
import { releasedManifests } from "../../charts/manifests.ts";
import { manifestsIn } from "../../git/manifests.ts";
import { recordsIn } from "../../protocol/properties.ts";
import { parseDuration } from "../../talos/duration.ts";
import type { KubernetesObject, Yaml } from "../../talos/interface.ts";
import type { ClusterApi } from "../api.ts";
import { assertNoForeignObjects, helmOwner, newestRevision, type ReleaseInputs, writeRevision } from "../helm.ts";
import type { DeliveryState, Problem } from "../state.ts";
import type { Engine, Order } from "./delivery-engine.ts";
import { claimObjects, claimRelease, profileType, summaryName } from "./sveltos-owners.ts";
import { selectionOf, unmet, waiting } from "./sveltos-profiles.ts";
import { instantiate } from "./template.ts";

const configApi = "config.projectsveltos.io/v1beta1";
const libraryApi = "lib.projectsveltos.io/v1beta1";
const management = { name: "mgmt", namespace: "mgmt" };
const managementCluster = { apiVersion: libraryApi, kind: "SveltosCluster", metadata: management };

export const sveltos: Engine = {
  name: "sveltos",
  controller: "Deployment.apps/projectsveltos/addon-controller",
  type: profileType,
  deletesStale: true,
  keepsRecords: true,
  hasTimeout: false,

  job: { afterMs: 90_000, run: registerManagementCluster },

  orderOf(object, api, all): Order | undefined {
    const cluster = api.get(libraryApi, "SveltosCluster", management.name, management.namespace);
    // Without the specification from the registration job, Sveltos has no credentials for the cluster.
    return cluster?.spec ? orderFor(object, cluster, api, api, all) : undefined;
  },

  beforeInstall(api, release, chart) {
    const last = newestRevision(api, release);
    const same = last?.status === "deployed" && last.chart.version === chart.version;
    if (same) return false;
    if (!release.takeOwnership) assertNoForeignObjects(api, release, chart);
    writeRevision(api, release, chart, (last?.revision ?? 0) + 1, "deployed");
    return true;
  },

  ownerOf: (_key, release) => helmOwner(release),

  problemOf: (error, { release }) => ({
    reason: "Failed",
    message: release
      ? `chart=${release.chart}, releaseNamespace=${release.namespace}, releaseName=${release.name}: ${error.message}`
      : error.message,
  }),

  // The progress is in the report.
  statusOf: () => ({}),

  reportOf: (profile, order, state) => summaryOf(profile, managementCluster, order, state),
};

function summaryOf(
  profile: KubernetesObject,
  cluster: KubernetesObject,
  { release }: Order,
  { problem, phase }: DeliveryState,
): KubernetesObject {
  const status = phase === "ready" ? "Provisioned" : problem?.reason === "Failed" ? "Failed" : "Provisioning";
  const failure = status === "Failed" ? { failureMessage: problem?.message } : {};
  const { name: clusterName, namespace: clusterNamespace } = cluster.metadata;
  const clusterType = cluster.kind === "SveltosCluster" ? "Sveltos" : "Capi";
  return {
    apiVersion: configApi,
    kind: "ClusterSummary",
    metadata: { name: summaryName(profile.metadata.name, cluster), namespace: clusterNamespace },
    spec: { clusterName, clusterNamespace, clusterType, clusterProfileSpec: profile.spec },
    status:
      problem?.reason === waiting
        ? { dependencies: problem.message, featureSummaries: [] }
        : {
            dependencies: "All dependencies deployed",
            featureSummaries: [{ featureID: release ? "Helm" : "Resources", status, ...failure }],
          },
  };
}

/** Creates the namespace unless it exists, and creates or completes the registration. */
function registerManagementCluster(api: ClusterApi): void {
  if (!api.get("v1", "Namespace", management.namespace)) {
    api.create({ apiVersion: "v1", kind: "Namespace", metadata: { name: management.namespace } });
  }
  const present = api.get(libraryApi, "SveltosCluster", management.name, management.namespace);
  const tokenRequestRenewalOption = { renewTokenRequestInterval: "1h0m0s", tokenDuration: "5h0m0s" };
  const { values } = newestRevision(api, { name: "sveltos", namespace: "projectsveltos" }) ?? {};
  const args = valueAt(values, ["registerMgmtClusterJob", "registerMgmtCluster", "args"]);
  const isPermanent = Array.isArray(args) && args.includes("--service-account-token=true");
  api.apply({
    ...(present ?? { apiVersion: libraryApi, kind: "SveltosCluster", metadata: { ...management } }),
    // With a permanent token, the job keeps an existing renewal.
    spec: isPermanent ? { ...present?.spec, kubeconfigKeyName: "kubeconfig" } : { tokenRequestRenewalOption },
    status: { ready: true, connectionStatus: "Healthy" },
  });
}

/**
 * Returns the order of a profile for a cluster: the management cluster, or a downstream cluster.
 * @param home cluster with the profiles and ConfigMaps
 * @param target API of the cluster
 */
function orderFor(
  profile: KubernetesObject,
  cluster: KubernetesObject,
  home: ClusterApi,
  target: ClusterApi,
  all: readonly KubernetesObject[] = [profile],
): Order | undefined {
  const { metadata, spec } = profile;
  const { deployed, leaving } = selectionOf(cluster, all, target);
  if (!deployed.has(metadata.name) && !leaving.has(metadata.name)) return undefined;
  const claimant = { profile, cluster, home };
  const references = recordsIn(spec.policyRefs) as Yaml[];
  const objects = () => references.flatMap((reference) => objectsOf(reference, cluster, home));
  const sources = references.flatMap(({ kind, name, namespace }) =>
    name ? [home.get("v1", kind, name, namespace)?.data] : [],
  );
  const [chart, ...others]: Yaml[] = spec.helmCharts ?? [];
  if (others.length > 0) throw new Error(`the lab's Sveltos deploys one chart per profile: ${metadata.name}`);
  const { values = {}, problem } = chart ? valuesOf(chart, cluster, home) : {};
  const release = chart && releaseOf(chart, values);
  const createsNamespace = chart && chart.options?.installOptions?.createNamespace !== false;
  return {
    ...(release ? { release } : {}),
    ...(createsNamespace ? { createNamespace: {} } : {}),
    objects,
    ...(sources.length > 0 ? { sources } : {}),
    beforeApply: (wanted, api) => claimObjects(claimant, wanted, api),
    suspended: !deployed.has(metadata.name),
    timeoutSeconds: release?.timeout ?? 300,
    onDelete: spec.stopMatchingBehavior === "LeavePolicies" ? "keep" : "remove",
    blocked: (api, state) => unmet(spec, api) ?? claimRelease(claimant, state, api) ?? problem,
  };
}

/**
 * Returns Sveltos for a downstream cluster, with the management cluster's profiles and ConfigMaps. A `Profile` only
 * applies to clusters in its namespace.
 */
export function sveltosFor(cluster: KubernetesObject, home: ClusterApi): Engine[] {
  const { reportOf: _, ...engine } = sveltos;
  return [
    {
      ...engine,
      orderOf: (object, api, all) => orderFor(object, cluster, home, api, all),
      ...(cluster.metadata.deletionTimestamp
        ? {}
        : { reportOf: (profile, order, state) => summaryOf(profile, cluster, order, state) }),
    },
    {
      ...engine,
      type: "Profile.config.projectsveltos.io",
      orderOf: (object, api) =>
        object.metadata.namespace === cluster.metadata.namespace ? orderFor(object, cluster, home, api) : undefined,
    },
  ];
}

function releaseOf(chart: Yaml, values: Record<string, unknown>): ReleaseInputs {
  const { repositoryURL: url, options = {} } = chart;
  return {
    name: chart.releaseName,
    namespace: chart.releaseNamespace,
    chart: chart.chartName.replace(`${chart.repositoryName}/`, ""),
    version: chart.chartVersion,
    repository: url,
    values,
    takeOwnership: options.installOptions?.takeOwnership === true,
    maxHistory: options.upgradeOptions?.maxHistory ?? 2,
    skipAwait: options.wait !== true,
    timeout: (parseDuration(options.timeout ?? "5m") ?? 300_000) / 1000,
  };
}

/** Returns the chart values from a profile and its ConfigMaps. */
function valuesOf(
  chart: Yaml,
  cluster: KubernetesObject,
  api: ClusterApi,
): { values?: Record<string, unknown>; problem?: Problem } {
  try {
    const own = chart.values === undefined ? [] : [parse(instantiate(String(chart.values), { Cluster: cluster }))];
    const documents = recordsIn(chart.valuesFrom).flatMap((reference) => objectsOf(reference, cluster, api));
    return { values: Object.assign({}, ...documents, ...own) };
  } catch (error) {
    return { problem: { reason: "Failed", message: (error as Error).message } };
  }
}

/**
 * Returns the objects in a profile's or event trigger's ConfigMap.
 * @throws Error if it is missing or has an invalid template
 */
export function objectsOf(
  { kind, name, namespace, remoteURL }: Yaml,
  cluster: KubernetesObject,
  api: ClusterApi,
  data: { Resource?: KubernetesObject } = {},
): KubernetesObject[] {
  if (remoteURL) {
    const { url } = remoteURL;
    const text = releasedManifests(url);
    if (text === undefined) throw new Error(`failed to fetch ${url}: 404 Not Found`);
    return manifestsIn(new Map([[url, text]]));
  }
  const found = api.get("v1", kind, name, namespace);
  if (!found) throw new Error(`Referenced resource: ${kind} ${namespace}/${name} does not exist`);
  // Cached by object, because every write creates a new one.
  const known = instantiated.get(found) ?? new Map<string, KubernetesObject[]>();
  instantiated.set(found, known);
  const key = JSON.stringify([cluster.metadata, data]);
  const before = known.get(key);
  if (before) return before;
  const { annotations = {} } = found.metadata;
  const isTemplate = `projectsveltos.io/${data.Resource ? "instantiate" : "template"}` in annotations;
  const objects = Object.values(found.data ?? {}).flatMap((text) =>
    parseDocuments(isTemplate ? instantiate(String(text), { Cluster: cluster, ...data }) : String(text)),
  ) as unknown as KubernetesObject[];
  known.set(key, objects);
  return objects;
}

/** Cached results of ConfigMap templates. */
const instantiated = new WeakMap<KubernetesObject, Map<string, KubernetesObject[]>>();
