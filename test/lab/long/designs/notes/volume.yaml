apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: notes, namespace: notes }
spec:
  accessModes: [ReadWriteOnce]
  storageClassName: ceph-block
  resources: { requests: { storage: 100Gi } }
  dataSourceRef: { apiGroup: volsync.backube, kind: ReplicationDestination, name: notes }
---
apiVersion: volsync.backube/v1alpha1
kind: ReplicationSource
metadata: { name: notes, namespace: notes }
spec:
  sourcePVC: notes
  trigger: { schedule: "17 3 * * *" }
  restic:
    repository: notes-backup
    copyMethod: Snapshot
    volumeSnapshotClassName: ceph-block
    pruneIntervalDays: 7
    retain: { daily: 7, weekly: 4, monthly: 6 }
    moverSecurityContext: { runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000 }
---
apiVersion: volsync.backube/v1alpha1
kind: ReplicationDestination
metadata: { name: notes, namespace: notes }
spec:
  trigger: { manual: once }
  restic:
    repository: notes-backup
    copyMethod: Snapshot
    volumeSnapshotClassName: ceph-block
    storageClassName: ceph-block
    accessModes: [ReadWriteOnce]
    capacity: 100Gi
    cleanupTempPVC: true
    cleanupCachePVC: true
    moverSecurityContext: { runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000 }
