import { z } from "zod";
import { defineAddon } from "../../addons/addon.ts";
import {
  canMoveReplicas,
  replicaSettings,
  replicasOf,
  serviceFamilies,
  spreadOverNodes,
} from "../../addons/placement.ts";
import { istioEntry, istioImages, istioValidation } from "./common.ts";

const settings = replicaSettings.extend({
  /** Writes access logs of the proxies to their standard output. @default false */
  accessLog: z.boolean().default(false),
});

export default defineAddon({
  ...istioEntry(
    { name: "istiod", folder: "istio-control/istio-discovery" },
    "https://istio.io/latest/docs/setup/additional-setup/dual-stack/: ISTIO_DUAL_STACK",
  ),
  description: "control plane of the service mesh Istio in ambient mode",
  tested: "pods",
  settings,
  values: (facts, { accessLog, ...chosen }) => {
    const replicas = replicasOf(facts, chosen.replicas);
    const families = serviceFamilies(facts.addresses.serviceSubnets);
    const dualStack = families.ipFamilies.length > 1;
    return {
      profile: "ambient",
      ...istioValidation,
      // A fixed number of replicas: autoscaling needs metrics, and a mesh without a control plane is worse than one
      // with an unneeded replica.
      autoscaleEnabled: false,
      replicaCount: replicas,
      resources: { requests: { cpu: "200m", memory: "1Gi" } },
      topologySpreadConstraints: spreadOverNodes({ app: "istiod" }),
      ...families,
      env: dualStack ? { ISTIO_DUAL_STACK: "true" } : {},
      meshConfig: {
        ...(accessLog ? { accessLogFile: "/dev/stdout" } : {}),
        ...(dualStack ? { defaultConfig: { proxyMetadata: { ISTIO_DUAL_STACK: "true" } } } : {}),
      },
      global: {
        ...istioImages,
        priorityClassName: "system-cluster-critical",
        defaultPodDisruptionBudget: { enabled: canMoveReplicas(facts, replicas) },
        // ztunnel must use the same cluster name, so that identities and metrics of several clusters can be
        // distinguished.
        multiCluster: { clusterName: facts.name },
      },
    };
  },
  needs: () => [{ capability: "crd:networking.istio.io" }],
  // Waypoints are gateways and need the Gateway API.
  after: ["dns", "crd:gateway.networking.k8s.io"],
  classes: () => ["istio", "istio-waypoint"].map((name) => ({ kind: "GatewayClass", name })),
  provides: () => ["istiod"],
});
