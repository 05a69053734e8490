/**
 * Relations between the profiles of Sveltos: which of them a cluster gets, and when one must wait for another.
 * Source: github.com/projectsveltos/addon-controller, v1.13.0: controllers/dependencymanager/,
 * controllers/clustersummary_controller.go, lib/clusterops/clustersummary.go (names);
 * github.com/projectsveltos/libsveltos, v1.13.0: lib/deployer/utils.go (conflicts).
 */
import type { KubernetesObject, Yaml } from "../../talos/interface.ts";
import type { ClusterApi } from "../api.ts";
import type { ReleaseInputs } from "../helm.ts";
import { selects } from "../label-selector.ts";
import type { Problem } from "../state.ts";

export const profileType = "ClusterProfile.config.projectsveltos.io";

/** Reason for waiting: a dependency of the profile is not deployed yet. */
export const waiting = "Dependencies";

export function summaryName(profile: string, { kind, metadata }: KubernetesObject): string {
  return `${profile}-${kind === "SveltosCluster" ? "sveltos" : "capi"}-${metadata.name}`;
}

const selections = new WeakMap<object, { cluster: KubernetesObject; names: Set<string> }>();

/** Returns the names of the profiles that match a cluster, and of their dependencies, whatever their selectors are. */
export function profilesFor(cluster: KubernetesObject, profiles: readonly KubernetesObject[]): ReadonlySet<string> {
  const known = selections.get(profiles);
  if (known?.cluster === cluster) return known.names;
  const specs = new Map(profiles.map(({ metadata, spec }) => [metadata.name, spec]));
  const names = new Set([...specs].flatMap(([name, spec]) => (matches(spec, cluster) ? [name] : [])));
  // The loop also visits the names that it adds.
  for (const name of names) for (const other of specs.get(name)?.dependsOn ?? []) names.add(other);
  selections.set(profiles, { cluster, names });
  return names;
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
    const state = api.state.deliveries?.[`${profileType}//${name}`];
    if (state?.phase === "ready") continue;
    const why = state
      ? "and it is not fully deployed yet"
      : ". The ClusterSummary instance for this profile/cluster was not found";
    const message = `ClusterProfile ${name} is a dependency${state ? " " : ""}${why}`;
    return { reason: waiting, message };
  }
  return undefined;
}

/** Returns the conflict if another profile already manages the same release. */
export function takenRelease(
  profile: string,
  release: ReleaseInputs | undefined,
  cluster: KubernetesObject,
  api: ClusterApi,
): Problem | undefined {
  if (!release) return undefined;
  const other = otherProfiles(profile, api).find(
    ({ state }) =>
      state.phase !== "fetching" &&
      state.release?.name === release.name &&
      state.release.namespace === release.namespace,
  );
  if (!other) return undefined;
  const manager = summaryName(other.name, cluster);
  const message = `cannot manage chart ${release.namespace}/${release.name}. ClusterSummary ${manager} managing it.`;
  return { reason: "Failed", message };
}

/** @throws Error if another profile has deployed one of the objects */
export function assertNoConflict(profile: string, objects: readonly KubernetesObject[], api: ClusterApi): void {
  const others = otherProfiles(profile, api);
  for (const object of objects) {
    const { kind, name, namespace = "" } = { kind: object.kind, ...api.live(object)?.metadata };
    const owner = others.find(({ state }) =>
      state.objects?.some((each) => each.kind === kind && each.name === name && (each.namespace ?? "") === namespace),
    );
    if (!owner) continue;
    throw new Error(
      `A conflict was detected while deploying resource ${kind}:${namespace}/${name}. The Sveltos profile currently deploying this resource is ClusterProfile ${owner.name};\n`,
    );
  }
}

function otherProfiles(profile: string, api: ClusterApi) {
  return Object.entries(api.state.deliveries ?? {})
    .filter(([key]) => key.startsWith(`${profileType}//`) && key !== `${profileType}//${profile}`)
    .map(([key, state]) => ({ name: key.slice(profileType.length + 2), state }));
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
