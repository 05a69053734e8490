/**
 * Each release and each object belongs to one profile of Sveltos. A profile with a lower tier takes it over.
 * Source: github.com/projectsveltos/addon-controller, v1.13.0: controllers/handlers_helm.go (`determineChartOwnership`),
 * lib/clusterops/clustersummary.go (names); github.com/projectsveltos/libsveltos, v1.13.0: lib/deployer/utils.go
 * (`CanDeployResource`).
 */
import { isDeepStrictEqual } from "node:util";
import type { KubernetesObject } from "../../talos/interface.ts";
import type { ClusterApi } from "../api.ts";
import type { DeliveryState, ObjectReference, Problem } from "../state.ts";

export const profileType = "ClusterProfile.config.projectsveltos.io";

const defaultTier = 100;

/** A profile that is being deployed to a cluster. */
interface Claimant {
  profile: KubernetesObject;
  cluster: KubernetesObject;
  /** Cluster with the profiles. */
  home: ClusterApi;
}

export function summaryName(profile: string, { kind, metadata }: KubernetesObject): string {
  return `${profile}-${kind === "SveltosCluster" ? "sveltos" : "capi"}-${metadata.name}`;
}

export function stateOf(profile: string, api: ClusterApi): DeliveryState | undefined {
  return api.state.deliveries?.[`${profileType}//${profile}`];
}

/** Returns whether a profile manages its release or waits for it; undefined if it has not claimed one. */
export function claimOf(state: DeliveryState | undefined): DeliveryState["claim"] {
  // Older labs did not store claims.
  return state?.release && (state.claim ?? (state.phase === "fetching" ? undefined : "manager"));
}

/** Returns whether a profile manages a release that no other profile has claimed. */
export function isOnlyClaimant(profile: string, api: ClusterApi): boolean {
  const state = stateOf(profile, api);
  return state !== undefined && claimOf(state) === "manager" && otherClaimants(state, api).length === 0;
}

/** Claims the release of a profile. Returns the conflict if another profile keeps it. */
export function claimRelease(claimant: Claimant, state: DeliveryState, api: ClusterApi): Problem | undefined {
  const { release } = state;
  if (!release) return undefined;
  const manager = otherClaimants(state, api).find((other) => claimOf(other.state) === "manager");
  if (manager && !takesOver(claimant, manager.name)) {
    state.claim = "queued";
    const summary = summaryName(manager.name, claimant.cluster);
    const message = `cannot manage chart ${release.namespace}/${release.name}. ClusterSummary ${summary} managing it.`;
    return { reason: "Failed", message };
  }
  if (manager) Object.assign(manager.state, { claim: "queued", phase: "fetching" });
  state.claim = "manager";
  return undefined;
}

/** Claims the objects of a profile. @throws Error if another profile keeps one of them */
export function claimObjects(claimant: Claimant, objects: readonly KubernetesObject[], api: ClusterApi): void {
  const others = profilesIn(api).filter(({ name }) => name !== claimant.profile.metadata.name);
  for (const object of objects) {
    const { kind, name, namespace = "" } = { kind: object.kind, ...api.live(object)?.metadata };
    const isSame = (each: ObjectReference) =>
      each.kind === kind && each.name === name && (each.namespace ?? "") === namespace;
    const owner = others.find(({ state }) => state.objects?.some(isSame));
    if (!owner) continue;
    if (!takesOver(claimant, owner.name)) {
      throw new Error(
        `A conflict was detected while deploying resource ${kind}:${namespace}/${name}. The Sveltos profile currently deploying this resource is ClusterProfile ${owner.name};\n`,
      );
    }
    Object.assign(owner.state, { objects: owner.state.objects?.filter((each) => !isSame(each)), phase: "fetching" });
  }
}

function takesOver({ profile, home }: Claimant, owner: string): boolean {
  const tierOf = (object: KubernetesObject | undefined): number => object?.spec.tier ?? defaultTier;
  return tierOf(profile) < tierOf(home.get(profile.apiVersion, "ClusterProfile", owner));
}

function otherClaimants(own: DeliveryState, api: ClusterApi) {
  return profilesIn(api).filter(
    ({ state }) => state !== own && claimOf(state) && isDeepStrictEqual(state.release, own.release),
  );
}

function profilesIn(api: ClusterApi) {
  return Object.entries(api.state.deliveries ?? {})
    .filter(([key]) => key.startsWith(`${profileType}//`))
    .map(([key, state]) => ({ name: key.slice(profileType.length + 2), state }));
}
