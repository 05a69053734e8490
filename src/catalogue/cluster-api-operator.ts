import { z } from "zod";
import { defineAddon, type KubernetesObject } from "../addons/addon.ts";
import { selectVersion } from "../addons/versions/chart-version.ts";
import {
  commonProviders,
  infrastructureProviders,
  operatorApi,
  type Provider,
  providerEntry,
} from "../addons/versions/providers.ts";

const settings = z.strictObject({
  /** Providers that create machines. `harvester` and `tinkerbell` are experimental. @default [proxmox] */
  infrastructure: z.array(z.enum(["proxmox", "harvester", "tinkerbell"])).default(["proxmox"]),
});

const namespace = "cluster-api-system";

const harvesterCertificate = "caphv-webhook-service-cert";

/** Fields to replace in the manifests, by provider and kind. */
const replacements: Record<string, Record<string, Record<string, unknown>>> = {
  harvester: {
    Deployment: {
      // The controller only calls APIs, and the namespace refuses privileged pods.
      "/spec/template/spec/containers/0/securityContext/privileged": false,
      "/spec/template/spec/volumes/0/secret/secretName": harvesterCertificate,
    },
    // Renames the Secret, because the Proxmox provider has one with the original name.
    Certificate: { "/spec/secretName": harvesterCertificate },
    // The original selector matches the pods of all providers.
    Service: { "/spec/selector": { "cluster.x-k8s.io/provider": "infrastructure-harvester" } },
  },
};

export default defineAddon({
  description:
    "Cluster API with the providers for Talos, Proxmox, Harvester and Tinkerbell, to create downstream clusters",
  tested: "process",
  sources: [
    "https://github.com/kubernetes-sigs/cluster-api-operator, v0.28.0: hack/charts/cluster-api-operator/, api/v1alpha2/provider_types.go, internal/patch/, docs/book/src/02_installation/, docs/book/src/03_topics/",
    "https://github.com/kubernetes-sigs/cluster-api, v1.12.10: cmd/clusterctl/client/repository/repository_github.go: addresses of releases; cmd/clusterctl/client/config/providers_client.go: names of manifests",
    "https://github.com/kubernetes-sigs/cluster-api, v1.12.10: docs/book/src/reference/versions.md (management clusters from Kubernetes 1.31 on; providers of the contract v1beta1 until 1.14)",
    "https://github.com/siderolabs/cluster-api-control-plane-provider-talos, v0.5.13, and https://github.com/siderolabs/cluster-api-bootstrap-provider-talos, v0.6.12: config/metadata/metadata.yaml: contract v1beta1",
    "https://github.com/ionos-cloud/cluster-api-provider-proxmox, v0.9.0, https://github.com/rancher-sandbox/cluster-api-provider-harvester, v0.10.1, https://github.com/tinkerbell/cluster-api-provider-tinkerbell, v0.7.0: metadata.yaml: contract v1beta2",
  ],
  chart: {
    repository: "https://kubernetes-sigs.github.io/cluster-api-operator",
    name: "cluster-api-operator",
    version: "0.30.1",
  },
  namespace: { name: namespace, podSecurity: "baseline" },
  settings,
  values: () => ({
    // Keeps the providers as separate objects: Helm hooks would recreate them with every upgrade.
    enableHelmHook: false,
    resources: { manager: { requests: { cpu: "100m", memory: "100Mi" }, limits: { memory: "300Mi" } } },
  }),
  objects: (facts, chosen) =>
    [...commonProviders, ...chosen.infrastructure.flatMap((name) => infrastructureProviders[name])].map((each) =>
      providerObject(each, selectVersion(providerEntry(each), facts).version),
    ),
  needs: () => [{ capability: "crd:cert-manager.io" }],
  provides: (_, chosen) => ["crd:cluster.x-k8s.io", ...chosen.infrastructure.map((name) => `infrastructure:${name}`)],
  definitions: {
    "operator.cluster.x-k8s.io/v1alpha2": {
      namespaced: `AddonProvider BootstrapProvider ControlPlaneProvider CoreProvider InfrastructureProvider IPAMProvider
        RuntimeExtensionProvider`.split(/\s+/),
    },
  },
  selectedBy: [{ "cluster-api": "true" }],
});

/**
 * The operator installs a provider into its object's namespace. `npm run charts` checks that the providers can share a
 * namespace.
 */
function providerObject({ kind, objectName: name, chart }: Provider, version: string): KubernetesObject {
  const patches = Object.entries(replacements[name] ?? {}).map(([target, fields]) => ({
    target: { kind: target },
    patch: JSON.stringify(Object.entries(fields).map(([path, value]) => ({ op: "replace", path, value }))),
  }));
  return {
    apiVersion: operatorApi,
    kind,
    metadata: {
      name,
      namespace,
      // The provider's CRDs only exist once it is ready.
      annotations: { "pulumi.com/waitFor": "condition=Ready" },
    },
    spec: {
      version,
      fetchConfig: { url: `${chart.repository}/releases/${version}/${chart.manifests?.file}` },
      ...(patches.length > 0 ? { patches } : {}),
    },
  };
}
