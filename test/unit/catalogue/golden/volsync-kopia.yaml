sol:
  chart:
    repository: https://perfectra1n.github.io/volsync/charts
    name: volsync
    version: 0.18.5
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
        memory: 1Gi
luna: {}
terra: {}
home: {}
