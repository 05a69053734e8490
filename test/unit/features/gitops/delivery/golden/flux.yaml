apiVersion: v1
kind: Namespace
metadata:
  name: portal
  annotations:
    kustomize.toolkit.fluxcd.io/prune: disabled
  labels:
    pod-security.kubernetes.io/enforce: restricted
---
apiVersion: source.toolkit.fluxcd.io/v1
kind: HelmRepository
metadata:
  name: portal
  namespace: flux-system
  labels:
    app.kubernetes.io/part-of: orrery-platform
spec:
  interval: 12h
  url: https://charts.example.net
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: portal
  namespace: flux-system
  annotations:
    kustomize.toolkit.fluxcd.io/prune: disabled
  labels:
    app.kubernetes.io/part-of: orrery-platform
spec:
  chart:
    spec:
      chart: portal-chart
      interval: 30m
      sourceRef:
        kind: HelmRepository
        name: portal
      version: 1.2.3
  dependsOn:
    - name: database
  driftDetection:
    mode: enabled
  install:
    crds: CreateReplace
  interval: 30m
  maxHistory: 3
  releaseName: portal
  storageNamespace: portal
  targetNamespace: portal
  timeout: 600s
  upgrade:
    crds: CreateReplace
    remediation:
      retries: 3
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
---
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata:
  name: portal-objects
  namespace: flux-system
  labels:
    app.kubernetes.io/part-of: orrery-platform
spec:
  interval: 30m
  path: ./clusters/sol/flux/portal
  prune: false
  retryInterval: 1m
  sourceRef:
    kind: GitRepository
    name: flux-system
