sol:
  chart:
    repository: https://stakater.github.io/stakater-charts
    name: reloader
    version: 2.2.16
  namespace:
    name: reloader
    podSecurity: restricted
  values:
    fullnameOverride: reloader
    reloader:
      autoReloadAll: false
      reloadStrategy: annotations
      enableHA: true
      readOnlyRootFileSystem: true
      deployment:
        replicas: 2
        containerSecurityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
              - ALL
        resources:
          requests:
            cpu: 10m
            memory: 64Mi
          limits:
            memory: 256Mi
        topologySpreadConstraints:
          - maxSkew: 1
            topologyKey: kubernetes.io/hostname
            whenUnsatisfiable: ScheduleAnyway
            labelSelector:
              matchLabels:
                app: reloader
      podDisruptionBudget:
        enabled: true
        maxUnavailable: 1
luna: {}
terra: {}
home:
  namespace/name: kube-system
  namespace/podSecurity: null
sol with v2.1:
  chart/version: 2.2.21
