apiVersion: v1
kind: Namespace
metadata: { name: podinfo }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: podinfo, namespace: podinfo }
spec:
  selector: { matchLabels: { app: podinfo } }
  template:
    metadata: { labels: { app: podinfo } }
    spec:
      containers:
        - name: podinfo
          image: ghcr.io/stefanprodan/podinfo:6.9.2
          ports: [{ containerPort: 9898 }]
          resources: { requests: { cpu: 100m, memory: 64Mi } }
---
apiVersion: v1
kind: Service
metadata: { name: podinfo, namespace: podinfo }
spec:
  selector: { app: podinfo }
  ports: [{ port: 9898 }]
---
# Signed by OpenBAO in the management cluster.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: { name: podinfo, namespace: podinfo }
spec:
  secretName: podinfo-tls
  dnsNames: [podinfo.shop.k8s.example.net]
  issuerRef: { kind: ClusterIssuer, name: vault }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: podinfo, namespace: podinfo }
spec:
  ingressClassName: nginx
  tls: [{ hosts: [podinfo.shop.k8s.example.net], secretName: podinfo-tls }]
  rules:
    - host: podinfo.shop.k8s.example.net
      http:
        paths: [{ path: /, pathType: Prefix, backend: { service: { name: podinfo, port: { number: 9898 } } } }]
