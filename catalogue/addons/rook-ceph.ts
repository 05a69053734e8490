import { defineAddon, noSettings } from "../addon.ts";
import { operatorRequests } from "../ceph-requests.ts";
import { replicasOf, tolerationsOf } from "../placement.ts";

export default defineAddon({
  description: "operator for Ceph storage; rook-ceph-cluster creates the cluster on the nodes' disks",
  tested: "pods",
  sources: [
    "https://github.com/rook/rook, v1.19.10: deploy/charts/rook-ceph/values.yaml, deploy/examples/crds.yaml",
    "https://github.com/rook/rook, v1.17.0 to v1.20.6: Documentation/Getting-Started/Prerequisites/prerequisites.md, Documentation/Upgrade/rook-upgrade.md",
    "https://github.com/siderolabs/talos, v1.11.5: internal/integration/k8s/rook.go: tested on Talos with a privileged namespace and no extensions",
  ],
  chart: { repository: "https://charts.rook.io/release", name: "rook-ceph", version: "v1.19.10" },
  kubernetes: {
    "1.17": { from: "1.28", to: "1.32" },
    "1.18": { from: "1.29", to: "1.33" },
    "1.19": { from: "1.30", to: "1.35" },
    "1.20": { from: "1.31", to: "1.36" },
  },
  breakingVersions: [
    {
      versions: ">=1.20",
      effect: "pods cannot mount volumes, because the CSI drivers are in a separate chart",
      hint: "use 1.19, or add the chart ceph-csi-drivers as your own add-on",
      when: (addons) =>
        !addons.some(
          ({ chart, objects }) =>
            chart?.name === "ceph-csi-drivers" ||
            objects.some(({ apiVersion, kind }) => kind === "Driver" && apiVersion.startsWith("csi.ceph.io/")),
        ),
    },
  ],
  // The chart also selects the version of Ceph.
  upgradePath: { up: "minor", down: "patch" },
  // Daemons access disks, and the CSI plugin mounts them for all pods.
  namespace: { name: "rook-ceph", podSecurity: "privileged" },
  namespaceReason: "the names of its CSI drivers contain the namespace",
  settings: noSettings,
  values: (facts) => {
    const pluginTolerations = tolerationsOf(facts.nodes);
    return {
      crds: { enabled: true },
      priorityClassName: "system-cluster-critical",
      // Only disks from the cluster's settings are used.
      enableDiscoveryDaemon: false,
      // Volumes are mounted on every node that accepts pods, including nodes with taints.
      csi: { provisionerReplicas: replicasOf(facts), ...(pluginTolerations.length > 0 ? { pluginTolerations } : {}) },
    };
  },
  provides: () => ["crd:ceph.rook.io"],
  volumeDrivers: ["rook-ceph.rbd.csi.ceph.com", "rook-ceph.cephfs.csi.ceph.com"],
  definitions: {
    "ceph.rook.io/v1": {
      namespaced: `CephBlockPool CephBlockPoolRadosNamespace CephBucketNotification CephBucketTopic CephCOSIDriver
        CephClient CephCluster CephFilesystem CephFilesystemMirror CephFilesystemSubVolumeGroup CephNFS CephNVMeOFGateway
        CephObjectRealm CephObjectStore CephObjectStoreUser CephObjectZone CephObjectZoneGroup
        CephRBDMirror`.split(/\s+/),
    },
    "objectbucket.io/v1alpha1": { namespaced: ["ObjectBucketClaim"], clusterWide: ["ObjectBucket"] },
  },
  requests: operatorRequests,
  workloads: () => [{ kind: "Deployment", name: "rook-ceph-operator" }],
});
