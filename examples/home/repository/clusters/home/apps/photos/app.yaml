apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata: { name: photos, namespace: photos }
spec:
  secretStoreRef: { kind: ClusterSecretStore, name: infisical }
  data:
    - { secretKey: PHOTOPRISM_ADMIN_PASSWORD, remoteRef: { key: PHOTOS_ADMIN_PASSWORD } }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: photos
  namespace: photos
  annotations: { reloader.stakater.com/auto: "true" }
spec:
  strategy: { type: Recreate }
  selector: { matchLabels: { app: photos } }
  template:
    metadata: { labels: { app: photos } }
    spec:
      containers:
        - name: photoprism
          image: docker.io/photoprism/photoprism:250426
          envFrom: [{ secretRef: { name: photos } }]
          ports: [{ containerPort: 2342 }]
          volumeMounts:
            - { name: data, mountPath: /photoprism/originals, subPath: originals }
            - { name: data, mountPath: /photoprism/storage, subPath: storage }
      volumes: [{ name: data, persistentVolumeClaim: { claimName: photos } }]
---
apiVersion: v1
kind: Service
metadata: { name: photos, namespace: photos }
spec:
  selector: { app: photos }
  ports: [{ port: 2342 }]
---
# The label publishes the host name at Cloudflare.
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: photos
  namespace: photos
  labels: { public: "true" }
spec:
  parentRefs: [{ name: public, namespace: network, sectionName: https-2 }]
  hostnames: [photos.example.net]
  rules: [{ backendRefs: [{ name: photos, port: 2342 }] }]
