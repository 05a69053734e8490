import { defineAddon, noSettings } from "../../addons/addon.ts";
import {
  downgradeWarning,
  gatewayApiVersion,
  gatewayApiWarnings,
  isTestedGatewayApi,
  unservedTlsRoute,
} from "./version.ts";

export default defineAddon({
  description: "custom resource definitions of the Gateway API, standard channel",
  tested: "process",
  sources: [
    "https://github.com/kubernetes-sigs/gateway-api, v1.3.0, v1.4.1, v1.5.1 and v1.6.1: hack/build-install-yaml.sh, config/crd/standard/",
    "https://docs.cilium.io/en/v1.18/network/servicemesh/gateway-api/gateway-api/: Gateway API v1.3.0; v1.19: v1.4.1",
    "https://docs.cilium.io/en/v1.20/operations/upgrade/: Gateway API v1.6.1 or later",
  ],
  chart: {
    repository: "https://github.com/kubernetes-sigs/gateway-api",
    name: "gateway-api",
    version: gatewayApiVersion,
    manifests: { file: "standard-install.yaml", folder: "config/crd/standard" },
  },
  isTested: isTestedGatewayApi,
  breakingVersions: [unservedTlsRoute],
  stepWarning: downgradeWarning,
  namespace: { name: "kube-system" },
  mainObject: {
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: "gateways.gateway.networking.k8s.io" },
  },
  namespaceReason: "its objects have no namespace",
  settings: noSettings,
  warnings: (facts, _, platform) => gatewayApiWarnings(facts, platform),
  beforeNetwork: true,
  after: [],
  provides: () => ["crd:gateway.networking.k8s.io"],
  definitions: {
    "gateway.networking.k8s.io/v1": {
      namespaced: ["GRPCRoute", "Gateway", "HTTPRoute"],
      clusterWide: ["GatewayClass"],
    },
    "gateway.networking.k8s.io/v1beta1": { namespaced: ["ReferenceGrant"] },
  },
  workloads: () => [],
  byDefault: true,
  directOnly: "Cilium requires these definitions when it starts",
  timeoutSeconds: 300,
});
