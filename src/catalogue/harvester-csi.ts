import { z } from "zod";
import {
  type AddonView,
  type ClusterFacts,
  type ClusterView,
  defineAddon,
  type Finding,
  secretPlaceholder,
} from "../addons/addon.ts";
import { storageClass } from "../addons/common-needs.ts";
import { controlPlaneToleration, disruptionBudgetOf, replicasOf, tolerationsOf } from "../addons/placement.ts";
import type { VolumeObject } from "../operations/clients/objects.ts";
import { claimLabel } from "../operations/clients/persistent-volumes.ts";

const settings = z.strictObject({
  /** Storage class on Harvester for the volumes. @default Harvester's default class */
  hostStorageClass: z.string().optional(),
  /** Replicas of the controller, one per control plane node. @default 2, or 1 in a cluster with one control plane */
  replicas: z.number().int().min(1).optional(),
});

const driver = "driver.harvesterhci.io";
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
  chart: { repository: "https://charts.harvesterhci.io", name: "harvester-csi-driver", version: "0.1.36" },
  // Talos exempts the namespace from pod security, and the driver mounts volumes for all pods.
  namespace: { name: "kube-system" },
  settings,
  // The pods get no requests or priorities: the chart has no values for them, and a LimitRange would affect all of
  // kube-system.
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
  volumeDrivers: [driver],
  remaining: [hostClassCheck],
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

/** Counts the control plane nodes, because the chart schedules controllers only there. */
function controlPlanesOf({ nodes }: ClusterFacts): number {
  return nodes.filter(({ role }) => role === "controlplane").length;
}

interface Revision {
  metadata: { name: string; creationTimestamp: string };
  revision: number;
  data: { spec: { template: { spec: { containers: { args?: string[] }[] } } } };
}

/**
 * Finds volumes that were created with another `hostStorageClass`. A volume does not record that flag, so its creation
 * time is compared with the revisions of the driver's DaemonSet. Source: github.com/harvester/harvester-csi-driver:
 * pkg/csi/controller_server.go.
 */
async function hostClassCheck({ list }: ClusterView, { namespace }: AddonView): Promise<Finding[]> {
  const all = await list<Revision>("controllerrevisions.apps", { namespace, selector: "component=csi-driver" });
  const history = all
    .filter(({ metadata }) => metadata.name.startsWith("harvester-csi-driver-"))
    .sort((a, b) => a.revision - b.revision)
    .map(({ metadata, data }) => {
      const args = data.spec.template.spec.containers.flatMap((each) => each.args ?? []);
      const name = args.find((arg) => arg.startsWith("--host-storage-class="))?.split("=")[1];
      return { since: metadata.creationTimestamp, name };
    });
  const wanted = history.at(-1)?.name;
  if (history.every(({ name }) => name === wanted)) return [];
  return (await list<VolumeObject>("persistentvolumes")).flatMap((volume): Finding | [] => {
    const { csi } = volume.spec;
    if (csi?.driver !== driver || csi.volumeAttributes?.hostStorageClass || volume.status?.phase !== "Bound") return [];
    const earlier = history.filter(({ since }) => since <= (volume.metadata.creationTimestamp ?? ""));
    if (earlier.length === 0 || earlier.some(({ name }) => name === wanted)) return [];
    return {
      kind: "volume-parameters",
      subject: claimLabel(volume),
      reason: `the volume was created before \`hostStorageClass\` was ${wanted ? `set to ${wanted}` : "removed"}, and keeps its class on Harvester`,
      next: () => "copy its data to a new PVC, or restore the setting",
    };
  });
}
