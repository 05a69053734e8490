sol:
  chart:
    repository: https://backube.github.io/helm-charts
    name: volsync
    version: 0.16.0
  namespace:
    name: volsync-system
    podSecurity: restricted
  values:
    manageCRDs: true
    replicaCount: 1
    resources:
      requests:
        cpu: 50m
        memory: 64Mi
      limits:
        memory: 512Mi
luna: {}
terra: {}
home: {}
sol with v2.1:
  chart/version: 0.17.0
