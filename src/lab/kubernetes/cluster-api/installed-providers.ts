/**
 * Upgrades, Deployments and conditions of the providers that the Cluster API operator has installed.
 * Source: github.com/kubernetes-sigs/cluster-api-operator, v0.28.0: internal/controller/phase_lifecycle.go (an upgrade
 * never resets `ProviderInstalled`), healthcheck/ (`Ready` is only written if it changes, and if that condition is true).
 */
import type { KubernetesObject, Yaml } from "../../talos/interface.ts";
import type { ClusterApi } from "../api.ts";
import { condition } from "../fields.ts";
import type { ProviderState } from "../state.ts";

/** Times from the start of an upgrade until its objects are applied, and until its pod is ready. */
const upgradeMs = { applied: 15_000, ready: 45_000 };

export function runProvider(api: ClusterApi, object: KubernetesObject): void {
  const [uid, generation] = [String(object.metadata.uid), Number(object.metadata.generation ?? 1)];
  api.state.providers ??= {};
  api.state.providers[uid] ??= { version: object.spec.version, generation, readyGeneration: generation };
  const state = api.state.providers[uid];
  advance(api, state, object.spec.version, generation);
  const runs = state.sinceMs === undefined || state.generation !== generation;
  if (!runs && !state.hasFailed) state.readyGeneration = generation;
  const deployment = deploymentOf(object);
  const pods = { replicas: 1, updatedReplicas: 1, readyReplicas: runs ? 1 : 0 };
  api.setStatus(api.live(deployment) ?? api.apply(deployment), pods);
  const failure = { reason: "ComponentsFetchError", message: "failed to download the release: Service Unavailable" };
  api.setStatus(object, {
    installedVersion: state.version,
    observedGeneration: state.generation,
    conditions: [
      condition("Ready", state.hasFailed ?? runs, { observedGeneration: state.readyGeneration }),
      condition("ProviderInstalled", !state.hasFailed, state.hasFailed ? failure : {}),
    ],
  });
}

function advance(api: ClusterApi, state: ProviderState, version: string, generation: number): void {
  const { nowMs } = api.world.clock;
  if (state.version !== version) {
    if (nowMs < (api.state.downloadsFailUntilMs ?? 0)) state.hasFailed = true;
    else state.sinceMs ??= nowMs;
  } else if (state.generation !== generation) {
    state.generation = generation;
    delete state.hasFailed;
  }
  const elapsedMs = nowMs - (state.sinceMs ?? nowMs);
  if (elapsedMs >= upgradeMs.applied) Object.assign(state, { version, generation });
  if (elapsedMs < upgradeMs.ready) return;
  delete state.sinceMs;
  if (!state.hasFailed) state.readyGeneration = generation;
}

function deploymentOf({ apiVersion, kind, metadata: { name, namespace } }: KubernetesObject): KubernetesObject {
  const ownerReferences = [{ apiVersion, kind, name }];
  const metadata = { name: `${kind.toLowerCase()}-${name}`, namespace, ownerReferences };
  return { apiVersion: "apps/v1", kind: "Deployment", metadata, spec: { replicas: 1 } };
}

/** Deletes the Deployments of deleted providers. */
export function deleteOrphans(api: ClusterApi): void {
  if (!api.state.providers) return;
  for (const deployment of api.all("deployments.apps")) {
    const [owner] = (deployment.metadata.ownerReferences ?? []) as Yaml[];
    if (!owner?.apiVersion?.startsWith("operator.cluster.x-k8s.io/")) continue;
    if (!api.get(owner.apiVersion, owner.kind, owner.name, deployment.metadata.namespace)) api.deleteObject(deployment);
  }
}
