/**
 * The changes that an update of Orrery may make to a stored site, by their key in `src/program/fixes/fixes.ts`. A change only
 * passes if the run shows the reason of its fix. Each pattern is a glob for `<operation> <resource>: <properties>`, or for
 * `file <path in Git>`, in which `*` matches any text.
 */
export const reviewedChanges: Readonly<Record<string, readonly string[]>> = {
  announcingControlPlanes: ["update sol-cilium-ciliuml2announcementpolicy-default: spec"],
  cephOptions: ["update sol-rook-ceph-cluster: values"],
  ciliumEnvoy: [
    "update sol-cilium: values",
    "update sol-clusterprofile-downstream-cilium: spec",
    "update sol-configmap-downstream-cilium-values: data",
    "file clusters/sol/apps/downstream/platform.yaml",
    // Files from 1.5 or earlier get the name of their defaults with their first change.
    "file clusters/sol/flux/platform/cluster.yaml",
  ],
  fileServers: ["update sol-deployment-*-machines: spec", "file clusters/sol/apps/downstream/media.yaml"],
  longhornSettings: ["update sol-longhorn: values"],
  openbaoFirstStart: ["update sol-openbao: values"],
  sharedSnapshots: ["update sol-talos-backup-cronjob-talos-backup: spec", "update sol-cronjob-etcd-*: spec"],
  syncAlerts: ["update sol-kube-prometheus-stack: values"],
  tenantPodSecurity: [
    "create sol-capsule-validatingadmissionpolicy*-orrery-tenant-pod-security",
    "create sol-*-downstream-capsule-before",
    "update sol-clusterprofile-downstream-capsule: spec",
  ],
  upgradeStep: ["create *-upgrade"],
  zitadelOrganizations: ["update sol-zitadel: values"],
  zitadelSignUp: ["update sol-zitadel: values"],
};
