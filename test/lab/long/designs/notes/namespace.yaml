apiVersion: v1
kind: Namespace
metadata: { name: notes }
---
# Location and password of the backups. They come from Infisical, so they survive the cluster.
# Each volume needs its own repository, such as s3:https://s3.example.net/backups/notes.
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata: { name: notes-backup, namespace: notes }
spec:
  secretStoreRef: { kind: ClusterSecretStore, name: infisical }
  data:
    - { secretKey: RESTIC_REPOSITORY, remoteRef: { key: NOTES_BACKUP_REPOSITORY } }
    - { secretKey: RESTIC_PASSWORD, remoteRef: { key: NOTES_BACKUP_PASSWORD } }
    - { secretKey: AWS_ACCESS_KEY_ID, remoteRef: { key: NOTES_BACKUP_ACCESS_KEY_ID } }
    - { secretKey: AWS_SECRET_ACCESS_KEY, remoteRef: { key: NOTES_BACKUP_SECRET_ACCESS_KEY } }
