import { z } from "zod";
import { defineAddon } from "../addons/addon.ts";
import { fixedFolder, nodeFolder, nodeFolderPath, storageClass } from "../addons/common-needs.ts";
import { daemonNodes, tolerationsOf } from "../addons/placement.ts";
import { reclaimPolicyCheck } from "../addons/reclaim-policy.ts";
import { objectName } from "../config/values.ts";

const drivers = ["openebs.io/local"];
const pathValue = ["localpv", "basePath"];

const settings = z.strictObject({
  /**
   * Folder on every node for volumes. User volumes of the nodes are mounted at `/var/mnt/<name>`; the default folder is
   * on the system disk. From Talos 1.14 on, pods cannot run programs from volumes on user volumes, unless `patches` set
   * `mount.secure` of the `UserVolumeConfig` to false. @default /var/openebs/local
   */
  path: nodeFolderPath.default("/var/openebs/local"),
  /** Name of the storage class. @default openebs-hostpath */
  storageClass: objectName.default("openebs-hostpath"),
  /** Marks the class as the default. @default false */
  defaultClass: z.boolean().default(false),
  /** Reclaim policy for volumes whose PVC is deleted. `Retain` also applies to existing volumes. @default Delete */
  reclaimPolicy: z.enum(["Delete", "Retain"]).default("Delete"),
});

export default defineAddon({
  description: "volumes in a folder on the pod's node",
  tested: "pods",
  sources: [
    "https://github.com/openebs/dynamic-localpv-provisioner, localpv-provisioner 4.1.1: deploy/helm/charts/values.yaml, Chart.yaml, which names no Kubernetes version",
    "https://github.com/openebs/dynamic-localpv-provisioner, v4.0.0: deploy/helm/charts/templates/, docs/quickstart.md: Kubernetes 1.16 and newer",
    "https://www.talos.dev/v1.9/kubernetes-guides/configuration/local-storage/: the folder is mounted into the kubelet",
  ],
  chart: {
    repository: "https://openebs.github.io/dynamic-localpv-provisioner",
    name: "localpv-provisioner",
    version: "4.6.0",
  },
  // Helper pods create and delete folders on the host.
  namespace: { name: "openebs", podSecurity: "privileged" },
  movable: true,
  settings,
  values: (_, { path, storageClass, defaultClass, reclaimPolicy }) => ({
    fullnameOverride: "openebs-localpv-provisioner",
    localpv: {
      basePath: path,
      // One replica is enough: a claim only waits a minute until another node takes over.
      replicas: 1,
      resources: { requests: { cpu: "10m", memory: "32Mi" }, limits: { memory: "128Mi" } },
      priorityClassName: "system-cluster-critical",
    },
    hostpathClass: { name: storageClass, isDefaultClass: defaultClass, reclaimPolicy },
    analytics: { enabled: false },
  }),
  provides: (_, chosen) => storageClass(chosen.storageClass, chosen.defaultClass),
  providesWith: { "default-storage-class": "defaultClass" },
  // Removing the add-on loses these volumes, because the kubelet cannot mount them without the add-on's folder.
  volumeDrivers: drivers,
  remaining: [reclaimPolicyCheck(drivers)],
  fixedSettings: { path: { value: pathValue, reason: fixedFolder } },
  workloads: () => [{ kind: "Deployment", name: "openebs-localpv-provisioner" }],
  // Any pod can get a volume, also on a node with taints.
  runsOn: (facts) => daemonNodes(facts, tolerationsOf(facts.nodes)),
  dataFolder: { value: pathValue, setting: "path" },
  machine: (_, { path }) => [nodeFolder(path, "openebs creates volumes there, and the kubelet mounts them")],
});
