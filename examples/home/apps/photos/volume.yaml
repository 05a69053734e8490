# A volume with a nightly backup. Copy this file into the application's folder in Git. Its namespace needs the Secret
# kopia-repository: see docs/backups.md.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: photos, namespace: photos }
spec:
  accessModes: [ReadWriteOnce]
  storageClassName: ceph-block
  resources: { requests: { storage: 100Gi } }
---
apiVersion: volsync.backube/v1alpha1
kind: ReplicationSource
metadata: { name: photos, namespace: photos }
spec:
  sourcePVC: photos
  trigger: { schedule: "17 3 * * *" }
  kopia:
    repository: kopia-repository
    copyMethod: Snapshot
    volumeSnapshotClassName: ceph-block
    retain: { daily: 7, weekly: 4, monthly: 6 }
    moverSecurityContext: { runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000 }
