apiVersion: v1
kind: Namespace
metadata: { name: plex }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: plex, namespace: plex }
spec:
  accessModes: [ReadWriteOnce]
  resources: { requests: { storage: 20Gi } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: plex, namespace: plex }
spec:
  strategy: { type: Recreate }
  selector: { matchLabels: { app: plex } }
  template:
    metadata: { labels: { app: plex } }
    spec:
      containers:
        - name: plex
          image: docker.io/plexinc/pms-docker:1.42.2.10156-f737b826c
          ports: [{ containerPort: 32400 }]
          resources: { requests: { cpu: 200m, memory: 512Mi } }
          volumeMounts: [{ name: config, mountPath: /config }]
      volumes: [{ name: config, persistentVolumeClaim: { claimName: plex } }]
---
apiVersion: v1
kind: Service
metadata: { name: plex, namespace: plex }
spec:
  selector: { app: plex }
  ports: [{ port: 32400 }]
---
# Signed by OpenBAO in the platform cluster.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: { name: plex, namespace: plex }
spec:
  secretName: plex-tls
  dnsNames: [plex.media.k8s.example.net]
  issuerRef: { kind: ClusterIssuer, name: vault }
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: { name: plex, namespace: plex }
spec:
  gatewayClassName: cilium
  listeners:
    - { name: https, protocol: HTTPS, port: 443, tls: { certificateRefs: [{ name: plex-tls }] } }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: plex, namespace: plex }
spec:
  parentRefs: [{ name: plex }]
  hostnames: [plex.media.k8s.example.net]
  rules: [{ backendRefs: [{ name: plex, port: 32400 }] }]
