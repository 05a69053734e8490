apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: portal
  namespace: argocd
  annotations:
    argocd.argoproj.io/compare-options: ServerSideDiff=true
    argocd.argoproj.io/sync-options: Prune=false
    argocd.argoproj.io/sync-wave: "2"
  labels:
    app.kubernetes.io/part-of: orrery-platform
spec:
  destination:
    namespace: portal
    server: https://kubernetes.default.svc
  project: default
  source:
    chart: portal-chart
    helm:
      releaseName: portal
      valuesObject:
        cluster:
          name: sol
          api: https://[fd00:101::10]:6443
          pods:
            - fd00:101:240::/56
            - 10.101.128.0/17
        greeting: hello {{ .User }}
        host: portal.sol.example.net
        replicas: 2
    repoURL: https://charts.example.net
    targetRevision: 1.2.3
  syncPolicy:
    automated:
      prune: true
      selfHeal: true
    managedNamespaceMetadata:
      labels:
        pod-security.kubernetes.io/enforce: restricted
    retry:
      backoff:
        duration: 15s
        factor: 2
        maxDuration: 5m
      limit: 10
    syncOptions:
      - CreateNamespace=true
      - ServerSideApply=true
---
apiVersion: portal.example.net/v1
kind: Page
metadata:
  name: start
  namespace: portal
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,SkipDryRunOnMissingResource=true
    argocd.argoproj.io/sync-wave: "3"
spec:
  title: sol
