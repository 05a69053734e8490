# `backup.volumes` in Pulumi.home.yaml names this claim. It needs no other object for its backups.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: photos, namespace: photos }
spec:
  accessModes: [ReadWriteOnce]
  storageClassName: ceph-block
  resources: { requests: { storage: 100Gi } }
