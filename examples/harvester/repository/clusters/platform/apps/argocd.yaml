apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: argocd, namespace: argocd }
spec:
  parentRefs: [{ name: public, namespace: envoy-gateway-system, sectionName: https }]
  hostnames: [argocd.platform.k8s.example.net]
  rules:
    - backendRefs: [{ name: argocd-server, port: 80 }]
      timeouts: { request: 0s }
