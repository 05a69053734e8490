sol:
  chart:
    repository: https://cloudnative-pg.github.io/charts
    name: plugin-barman-cloud
    version: 0.7.0
  namespace:
    name: cnpg-system
    podSecurity: restricted
  values:
    fullnameOverride: cloudnative-pg-barman
    priorityClassName: system-cluster-critical
    tolerations:
      - key: node.kubernetes.io/not-ready
        operator: Exists
        effect: NoExecute
        tolerationSeconds: 10
      - key: node.kubernetes.io/unreachable
        operator: Exists
        effect: NoExecute
        tolerationSeconds: 10
    resources:
      requests:
        cpu: 10m
        memory: 64Mi
      limits:
        memory: 256Mi
luna: {}
terra: {}
home: {}
sol with v2.1:
  chart/version: 0.9.0
