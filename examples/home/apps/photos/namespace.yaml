# Copy this folder to clusters/home/apps/photos in the repository of Argo CD.
apiVersion: v1
kind: Namespace
metadata: { name: photos }
---
# Location and password of the backups. They come from Infisical, so they survive the cluster.
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata: { name: kopia-repository, namespace: photos }
spec:
  secretStoreRef: { kind: ClusterSecretStore, name: infisical }
  data:
    - { secretKey: KOPIA_REPOSITORY, remoteRef: { key: KOPIA_REPOSITORY } }
    - { secretKey: KOPIA_PASSWORD, remoteRef: { key: KOPIA_PASSWORD } }
    - { secretKey: AWS_S3_ENDPOINT, remoteRef: { key: KOPIA_S3_ENDPOINT } }
    - { secretKey: AWS_ACCESS_KEY_ID, remoteRef: { key: KOPIA_ACCESS_KEY_ID } }
    - { secretKey: AWS_SECRET_ACCESS_KEY, remoteRef: { key: KOPIA_SECRET_ACCESS_KEY } }
