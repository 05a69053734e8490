/**
 * The Cluster API operator. Installs providers with their definitions, the core provider first.
 * Source: github.com/kubernetes-sigs/cluster-api-operator, v0.28.0: internal/controller/coreprovider_to_providers.go,
 * docs/book (others wait for the core provider; condition Ready); github.com/kubernetes-sigs/cluster-api, v1.12.10:
 * cmd/clusterctl/client/repository/repository_github.go (valid URLs of releases).
 */
import type { KubernetesObject, Yaml } from "../../talos/interface.ts";
import { timestamp } from "../../world/clock.ts";
import type { ClusterApi } from "../api.ts";
import { condition } from "../fields.ts";
import { deleteOrphans, runProvider } from "./installed-providers.ts";

const controller = "Deployment.apps/cluster-api-system/cluster-api-operator";

/** Time to download a provider's manifests and start it. */
const installMs = 25_000;

const core = ["Cluster", "Machine", "MachineDeployment", "MachineHealthCheck", "MachineSet"];

const infrastructure = (version: string, name: string) =>
  ["Cluster", "Machine", "MachineTemplate"].map((kind) => `infrastructure.cluster.x-k8s.io/${version}/${name}${kind}`);

/** Custom resource definitions of the providers, the core provider first. */
const definitions: Record<string, string[]> = {
  "CoreProvider cluster-api": [
    ...core.map((kind) => `cluster.x-k8s.io/v1beta2/${kind}`),
    "ipam.cluster.x-k8s.io/v1beta2/IPAddress",
    "ipam.cluster.x-k8s.io/v1beta2/IPAddressClaim",
  ],
  "BootstrapProvider talos": [
    "bootstrap.cluster.x-k8s.io/v1alpha3/TalosConfig",
    "bootstrap.cluster.x-k8s.io/v1alpha3/TalosConfigTemplate",
  ],
  "ControlPlaneProvider talos": ["controlplane.cluster.x-k8s.io/v1alpha3/TalosControlPlane"],
  "IPAMProvider in-cluster": ["ipam.cluster.x-k8s.io/v1alpha2/InClusterIPPool"],
  "InfrastructureProvider proxmox": infrastructure("v1alpha2", "Proxmox"),
  "InfrastructureProvider harvester": infrastructure("v1beta1", "Harvester"),
  "InfrastructureProvider tinkerbell": infrastructure("v1beta1", "Tinkerbell"),
};

export function installProviders(api: ClusterApi): void {
  deleteOrphans(api);
  if (!api.runs(controller)) return;
  const types = new Set(Object.keys(definitions).map((key) => `${key.split(" ")[0]}s`.toLowerCase()));
  const objects = [...types].flatMap((type) => api.all(`${type}.operator.cluster.x-k8s.io`));
  let coreRuns = false;
  for (const object of objects) {
    const isCore = object.kind === "CoreProvider";
    const failure = fetchFailure(object);
    const ready: boolean =
      failure === undefined && (isCore || coreRuns) && isAdmitted(api, object) && api.isOlderThan(object, installMs);
    const kinds = definitions[`${object.kind} ${object.metadata.name}`] ?? [];
    if (ready) api.define(Object.fromEntries(kinds.map((key) => [key, true])));
    // The installation of the others starts when the core provider runs.
    if (isCore) coreRuns = ready && api.isOlderThan(object, 2 * installMs);
    if (ready) runProvider(api, object);
    else showUnready(api, object, failure);
  }
}

/**
 * The pod of Harvester's provider is privileged, unless a patch changes that.
 * Source: github.com/rancher-sandbox/cluster-api-provider-harvester, v0.10.1: config/manager/manager.yaml.
 */
function isAdmitted(api: ClusterApi, { metadata, spec }: KubernetesObject): boolean {
  if (metadata.name !== "harvester") return true;
  const labels = api.get("v1", "Namespace", String(metadata.namespace))?.metadata.labels;
  return (
    labels?.["pod-security.kubernetes.io/enforce"] === "privileged" ||
    (spec.patches ?? []).some(({ patch }: Yaml) => patch.includes("/securityContext/privileged"))
  );
}

/** Returns why a provider's manifests cannot be downloaded. A URL must end with the file name. */
function fetchFailure(object: KubernetesObject): string | undefined {
  const { url } = object.spec.fetchConfig ?? {};
  if (/^https:\/\/github\.com\/[^/]+\/[^/]+\/releases\/[^/]+\/.+$/.test(String(url))) return undefined;
  return (
    `failed to create repo from provider url for provider "${object.metadata.name}": error creating the GitHub repository client: ` +
    "invalid url: a GitHub repository url should be in the form " +
    "https://github.com/{owner}/{Repository}/releases/{latest|version-tag}/{componentsClient.yaml}"
  );
}

function showUnready(api: ClusterApi, object: KubernetesObject, failure?: string): void {
  if (object.status && object.status.installedVersion === undefined) return;
  const details = {
    ...(failure ? { reason: "ComponentsFetchError", message: failure } : {}),
    lastTransitionTime: timestamp(api.world.clock.nowMs),
  };
  api.setStatus(object, { conditions: [condition("Ready", false, details)] });
}
