sol:
  chart:
    repository: https://kubernetes-sigs.github.io/metrics-server
    name: metrics-server
    version: 3.13.1
  namespace:
    name: kube-system
  values:
    replicas: 2
    podDisruptionBudget:
      enabled: true
      maxUnavailable: 1
    topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels:
            app.kubernetes.io/name: metrics-server
luna: {}
terra: {}
home: {}
sol with v2.1:
  chart/version: 3.14.0
