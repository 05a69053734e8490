import { z } from "zod";
import { type ClusterFacts, defineAddon, secretPlaceholder } from "../addon.ts";
import { storageClass } from "../common-needs.ts";
import { controlPlaneToleration, disruptionBudgetOf, replicasOf, tolerationsOf } from "../placement.ts";

const settings = z.strictObject({
  /** Storage class on Harvester for the volumes. @default Harvester's default class */
  hostStorageClass: z.string().optional(),
  /** Replicas of the controller, one per control plane. @default 2, or 1 in a cluster with one control plane */
  replicas: z.number().int().min(1).optional(),
});

const configSecret = "harvester-cloud-config";
const controllers = {
  name: "harvester-csi-driver-controllers",
  namespace: "kube-system",
  matchLabels: { component: "csi-controllers", "app.kubernetes.io/instance": "harvester-csi" },
};

export default defineAddon({
  description: "persistent volumes on the Harvester cluster that runs the nodes",
  tested: "objects",
  sources: [
    "https://github.com/harvester/charts, release: charts/harvester-csi-driver 0.1.31: values.yaml, templates/",
  ],
  chart: { repository: "https://charts.harvesterhci.io", name: "harvester-csi-driver", version: "0.1.31" },
  // Talos exempts the namespace from pod security, and the driver mounts volumes for all pods.
  namespace: { name: "kube-system" },
  settings,
  // The chart has no settings for requests and priorities, and a LimitRange would affect all of kube-system.
  values: (facts, { hostStorageClass, replicas }) => {
    const tolerations = tolerationsOf(facts.nodes);
    return {
      replicasCount: replicasOf(facts, replicas, controlPlanesOf(facts)),
      hostStorageClass,
      // By default, the driver reads a file that only RKE2 creates.
      cloudConfig: { secretName: configSecret },
      // Volumes are also mounted on nodes with taints.
      ...(tolerations.length > 0 ? { tolerations: [controlPlaneToleration, ...tolerations] } : {}),
    };
  },
  objects: (facts, { replicas }) =>
    disruptionBudgetOf(facts, replicasOf(facts, replicas, controlPlanesOf(facts)), controllers, controlPlanesOf(facts)),
  // The chart contains a snapshot class.
  needs: () => [{ capability: "crd:snapshot.storage.k8s.io" }],
  // The chart always makes its class the default.
  provides: () => storageClass("harvester", true),
  volumeDrivers: ["driver.harvesterhci.io"],
  workloads: () => [
    { kind: "Deployment", name: "harvester-csi-driver-controllers" },
    { kind: "DaemonSet", name: "harvester-csi-driver" },
  ],
  secrets: () => [
    {
      configKey: "harvesterCloudConfig",
      description: "kubeconfig for Harvester, with access to the namespace of the cluster's VMs",
      name: configSecret,
      namespace: "kube-system",
      keys: { "cloud-provider-config": secretPlaceholder },
    },
  ],
});

/** The chart schedules controllers only on control planes. */
function controlPlanesOf({ nodes }: ClusterFacts): number {
  return nodes.filter(({ role }) => role === "controlplane").length;
}
