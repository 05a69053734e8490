import { defineAddon, noSettings } from "../../addons/addon.ts";
import { istioEntry, istioValidation } from "./common.ts";

export default defineAddon({
  ...istioEntry({ name: "base", folder: "base" }),
  description: "custom resource definitions of the service mesh Istio",
  tested: "pods",
  settings: noSettings,
  values: () => ({
    profile: "ambient",
    ...istioValidation,
    // Points the webhook that validates Istio's resources at the only control plane, the revision `default`.
    defaultRevision: "default",
  }),
  beforeNetwork: true,
  provides: () => ["crd:networking.istio.io"],
  definitions: {
    "networking.istio.io/v1": {
      namespaced: "DestinationRule Gateway ServiceEntry Sidecar VirtualService WorkloadEntry WorkloadGroup".split(" "),
    },
    "networking.istio.io/v1alpha3": { namespaced: ["EnvoyFilter"] },
    "networking.istio.io/v1beta1": { namespaced: ["ProxyConfig"] },
    "security.istio.io/v1": { namespaced: ["AuthorizationPolicy", "PeerAuthentication", "RequestAuthentication"] },
    "telemetry.istio.io/v1": { namespaced: ["Telemetry"] },
    "extensions.istio.io/v1alpha1": { namespaced: ["WasmPlugin"] },
  },
  workloads: () => [],
});
