apiVersion: v1
kind: Namespace
metadata:
  name: portal
  labels:
    pod-security.kubernetes.io/enforce: restricted
---
name: portal
namespace: portal
chart: vendor/charts/portal-chart-1.2.3.tgz
compat: "true"
maxHistory: 3
takeOwnership: true
timeout: 600
values:
  cluster:
    name: sol
    api: https://[fd00:101::10]:6443
    pods:
      - fd00:101:240::/56
      - 10.101.128.0/17
  greeting: hello {{ .User }}
  host: portal.sol.example.net
  replicas: 2
version: 1.2.3
---
apiVersion: portal.example.net/v1
kind: Page
metadata:
  name: start
  namespace: portal
spec:
  title: sol
