apiVersion: v1
kind: Namespace
metadata: { name: photos }
---
# Location and password of the backups. They come from Infisical, so they survive the cluster.
# Each volume needs its own repository, such as s3:https://s3.example.net/backups/photos.
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata: { name: photos-backup, namespace: photos }
spec:
  secretStoreRef: { kind: ClusterSecretStore, name: infisical }
  data:
    - { secretKey: RESTIC_REPOSITORY, remoteRef: { key: PHOTOS_BACKUP_REPOSITORY } }
    - { secretKey: RESTIC_PASSWORD, remoteRef: { key: PHOTOS_BACKUP_PASSWORD } }
    - { secretKey: AWS_ACCESS_KEY_ID, remoteRef: { key: PHOTOS_BACKUP_ACCESS_KEY_ID } }
    - { secretKey: AWS_SECRET_ACCESS_KEY, remoteRef: { key: PHOTOS_BACKUP_SECRET_ACCESS_KEY } }
