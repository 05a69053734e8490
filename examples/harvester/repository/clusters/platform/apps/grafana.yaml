apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: grafana, namespace: monitoring }
spec:
  parentRefs: [{ name: public, namespace: envoy-gateway-system, sectionName: https }]
  hostnames: [grafana.platform.k8s.example.net]
  rules:
    - backendRefs: [{ name: kube-prometheus-stack-grafana, port: 80 }]
      timeouts: { request: 0s }
