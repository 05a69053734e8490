# The Secrets of the add-ons with `existingSecrets`. docs/reference/add-ons.md lists the names and keys that each one expects.
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata: { name: cloudflare-api-token, namespace: cert-manager }
spec:
  secretStoreRef: { kind: ClusterSecretStore, name: infisical }
  data:
    - { secretKey: api-token, remoteRef: { key: CLOUDFLARE_API_TOKEN } }
---
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata: { name: external-dns-cloudflare, namespace: network }
spec:
  secretStoreRef: { kind: ClusterSecretStore, name: infisical }
  data:
    - { secretKey: api-token, remoteRef: { key: CLOUDFLARE_API_TOKEN } }
---
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata: { name: cloudflared, namespace: network }
spec:
  secretStoreRef: { kind: ClusterSecretStore, name: infisical }
  data:
    - { secretKey: credentials.json, remoteRef: { key: CLOUDFLARE_TUNNEL_CREDENTIALS } }
---
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata: { name: external-dns-pihole, namespace: network }
spec:
  secretStoreRef: { kind: ClusterSecretStore, name: infisical }
  data:
    - { secretKey: password, remoteRef: { key: PIHOLE_PASSWORD } }
---
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata: { name: seaweedfs-admin, namespace: seaweedfs }
spec:
  secretStoreRef: { kind: ClusterSecretStore, name: infisical }
  data:
    - { secretKey: AWS_ACCESS_KEY_ID, remoteRef: { key: SEAWEEDFS_ACCESS_KEY_ID } }
    - { secretKey: AWS_SECRET_ACCESS_KEY, remoteRef: { key: SEAWEEDFS_SECRET_ACCESS_KEY } }
