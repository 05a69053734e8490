import { defineAddon, noSettings } from "../../addons/addon.ts";
import { istioEntry, istioImages } from "./common.ts";

export default defineAddon({
  ...istioEntry({ name: "ztunnel", folder: "ztunnel" }),
  description: "node proxy that encrypts and authenticates traffic between pods in the mesh",
  tested: "pods",
  settings: noSettings,
  // Pods join the mesh with the label `istio.io/dataplane-mode: ambient` on the pod or its namespace.
  values: ({ name }) => ({
    profile: "ambient",
    global: { ...istioImages },
    multiCluster: { clusterName: name },
    // A restart breaks connections of pods in the mesh, so the old proxy gets time to finish them.
    terminationGracePeriodSeconds: 60,
    resources: { requests: { cpu: "100m", memory: "256Mi" } },
  }),
  needs: () => [{ capability: "istiod" }, { capability: "istio-cni" }],
  provides: () => ["mesh"],
  workloads: () => [{ kind: "DaemonSet", name: "ztunnel" }],
});
