/**
 * Relations between the profiles of Sveltos: which of them a cluster gets, and when one must wait for another.
 * Source: github.com/projectsveltos/addon-controller, v1.13.0: controllers/dependencymanager/,
 * controllers/clustersummary_controller.go, controllers/profile_utils.go (`reconcileNormalCommon`),
 * controllers/handlers_helm.go (`canUninstallHelmChart`).
 */
import type { KubernetesObject, Yaml } from "../../talos/interface.ts";
import type { ClusterApi } from "../api.ts";
import { selects } from "../label-selector.ts";
import type { Problem } from "../state.ts";
import { claimOf, isOnlyClaimant, stateOf } from "./sveltos-owners.ts";

/** Reason for waiting: a dependency of the profile is not deployed yet. */
export const waiting = "Dependencies";

/** Returns the names of the profiles that match a cluster, and of their dependencies, whatever their selectors are. */
export function profilesFor(cluster: KubernetesObject, profiles: readonly KubernetesObject[]): ReadonlySet<string> {
  const matching = profiles.flatMap(({ metadata, spec }) => (matches(spec, cluster) ? [metadata.name] : []));
  return withDependencies(matching, profiles);
}

function withDependencies(first: Iterable<string>, profiles: readonly KubernetesObject[]): Set<string> {
  const specs = new Map(profiles.map(({ metadata, spec }) => [metadata.name, spec]));
  const names = new Set(first);
  // The loop also visits the names that it adds.
  for (const name of names) for (const other of specs.get(name)?.dependsOn ?? []) names.add(other);
  return names;
}

/** Names of the profiles that a cluster has. */
interface Selection {
  deployed: ReadonlySet<string>;
  /** Profiles that the cluster no longer needs, and that Sveltos cannot withdraw yet. */
  leaving: ReadonlySet<string>;
}

/** Cached by the list of profiles, which is a new one in each run of the engine. */
const selections = new WeakMap<object, Selection>();

/**
 * Returns the profiles of a cluster. Sveltos only withdraws a chart when another profile claims its release, or when all
 * matching profiles have claimed theirs. Until then, the cluster keeps the dependencies of the chart's profile. The lab
 * also waits for profiles that were created after the withdrawal began, which Sveltos ignores.
 */
export function selectionOf(
  cluster: KubernetesObject,
  profiles: readonly KubernetesObject[],
  api: ClusterApi,
): Selection {
  const known = selections.get(profiles);
  if (known) return known;
  const needed = profilesFor(cluster, profiles);
  const isIncomplete = profiles.some(
    ({ metadata, spec }) => spec.helmCharts && matches(spec, cluster) && !claimOf(stateOf(metadata.name, api)),
  );
  const leaving = profiles.filter(
    ({ metadata: { name } }) => isIncomplete && !needed.has(name) && isOnlyClaimant(name, api),
  );
  const held = leaving.flatMap(({ spec }) => spec.dependsOn ?? []);
  const deployed = withDependencies([...needed, ...held], profiles);
  const selection = { deployed, leaving: new Set(leaving.map(({ metadata }) => metadata.name)) };
  selections.set(profiles, selection);
  return selection;
}

function matches({ clusterRefs = [], clusterSelector = {} }: Yaml, { metadata }: KubernetesObject): boolean {
  const isNamed = ({ kind, name, namespace }: Yaml) =>
    kind === "SveltosCluster" && name === metadata.name && namespace === metadata.namespace;
  if (clusterRefs.some(isNamed)) return true;
  const hasLabels = Object.keys(clusterSelector.matchLabels ?? {}).length > 0;
  return hasLabels && selects(clusterSelector, metadata.labels);
}

/** Returns why a profile must wait for its dependencies. */
export function unmet({ dependsOn = [] }: Yaml, api: ClusterApi): Problem | undefined {
  for (const name of dependsOn) {
    const state = stateOf(name, api);
    if (state?.phase === "ready") continue;
    const why = state
      ? "and it is not fully deployed yet"
      : ". The ClusterSummary instance for this profile/cluster was not found";
    const message = `ClusterProfile ${name} is a dependency${state ? " " : ""}${why}`;
    return { reason: waiting, message };
  }
  return undefined;
}

/** Deletes the reports about clusters of Cluster API that are being deleted or no longer exist. */
export function removeOldSummaries(home: ClusterApi): void {
  for (const { apiVersion, kind, metadata, spec } of home.all("ClusterSummary.config.projectsveltos.io")) {
    if (spec.clusterType !== "Capi") continue;
    const cluster = home.get("cluster.x-k8s.io/v1beta2", "Cluster", spec.clusterName, spec.clusterNamespace);
    if (!cluster || cluster.metadata.deletionTimestamp)
      home.delete(apiVersion, kind, metadata.name, metadata.namespace);
  }
}
