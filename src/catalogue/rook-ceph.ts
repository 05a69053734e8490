import { defineAddon, noSettings } from "../addons/addon.ts";
import { controllersRole, hasCephDrivers, withoutDrivers } from "../addons/ceph-drivers.ts";
import { driverRequests, operatorRequests } from "../addons/ceph-requests.ts";
import { inRange } from "../addons/charts/version-range.ts";
import { replicasOf, tolerationsOf } from "../addons/placement.ts";
import { chartVersionOf } from "../addons/versions/chart-version.ts";
import { valueAt } from "../config/schema-tree.ts";

const chart = { repository: "https://charts.rook.io/release", name: "rook-ceph", version: "v1.20.11" };

export default defineAddon({
  description: "operator for Ceph storage; rook-ceph-cluster creates the cluster on the nodes' disks",
  tested: "pods",
  sources: [
    "https://github.com/rook/rook, v1.19.10 and v1.20.6: deploy/charts/rook-ceph/values.yaml, deploy/examples/crds.yaml",
    "https://github.com/rook/rook/pull/18261: v1.20.7 has Ceph CSI 3.17.1",
    "https://github.com/rook/rook, v1.17.0 to v1.20.6: Documentation/Getting-Started/Prerequisites/prerequisites.md, Documentation/Upgrade/rook-upgrade.md",
    "https://github.com/siderolabs/talos, v1.11.5: internal/integration/k8s/rook.go: tested on Talos with a privileged namespace and no extensions",
  ],
  chart,
  kubernetes: {
    "1.17": { from: "1.28", to: "1.33" },
    "1.18": { from: "1.29", to: "1.34" },
    "1.19": { from: "1.30", to: "1.35" },
    "1.20": { from: "1.31", to: "1.37" },
  },
  breakingVersions: [
    {
      versions: withoutDrivers,
      effect: "pods cannot mount volumes, because the CSI drivers are missing",
      hint: "set `defaults: v1.5` or later in the release, with which Orrery creates them",
      when: (addons) => !addons.some(hasCephDrivers),
      preventedBy: controllersRole,
      preventedSince: "v1.5",
    },
    {
      versions: withoutDrivers,
      effect: "the drivers that run without the CSI operator lose their service accounts",
      hint: "remove `csi.rookUseCsiOperator` from its values, and deploy that with Rook 1.19 first",
      when: (addons) =>
        addons.some(
          ({ name, values }) => name === chart.name && `${valueAt(values, ["csi", "rookUseCsiOperator"])}` === "false",
        ),
    },
  ],
  // Upgrades are limited, because the chart also selects the version of Ceph.
  upgradePath: { up: "minor", down: "patch" },
  stepWarning: (from, to) =>
    inRange(from, "<1.20") && inRange(to, ">=1.20")
      ? "Rook 1.20 upgrades Ceph from 19 to 20, and restarts its CSI drivers; start only while Ceph is healthy, see docs/upgrade.md"
      : undefined,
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
      // Volumes are mounted on every node that accepts pods, including nodes with taints. From 1.20 on,
      // `withCephDrivers` moves these values into the drivers.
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
    // Without kinds, so that custom add-ons with such objects do not depend on this one.
    "csi.ceph.io/v1": {},
    "objectbucket.io/v1alpha1": { namespaced: ["ObjectBucketClaim"], clusterWide: ["ObjectBucket"] },
  },
  requests: (facts, values) => [
    operatorRequests(values),
    ...(inRange(chartVersionOf("rook-ceph", chart, facts), withoutDrivers) ? [] : driverRequests(facts, values)),
  ],
  workloads: () => [{ kind: "Deployment", name: "rook-ceph-operator" }],
});
