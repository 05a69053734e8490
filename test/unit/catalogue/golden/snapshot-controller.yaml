sol:
  chart:
    repository: https://piraeus.io/helm-charts
    name: snapshot-controller
    version: 5.2.0
  namespace:
    name: kube-system
  values:
    controller:
      replicaCount: 2
      args:
        leaderElection: true
      podSecurityContext:
        seccompProfile:
          type: RuntimeDefault
      securityContext:
        allowPrivilegeEscalation: false
      resources:
        requests:
          cpu: 10m
          memory: 32Mi
        limits:
          memory: 128Mi
      priorityClassName: system-cluster-critical
      pdb:
        maxUnavailable: 1
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: snapshot-controller
    webhook:
      enabled: false
    volumeSnapshotClasses: []
luna: {}
terra: {}
home: {}
sol with v2.1:
  chart/version: 5.4.1
