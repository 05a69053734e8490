sol:
  chart:
    repository: https://cloudnative-pg.github.io/charts
    name: cloudnative-pg
    version: 0.29.0
  namespace:
    name: cnpg-system
    podSecurity: restricted
  values:
    crds:
      create: true
    config:
      data:
        CERTIFICATE_DURATION: "3650"
    replicaCount: 2
    priorityClassName: system-cluster-critical
    resources:
      requests:
        cpu: 50m
        memory: 100Mi
      limits:
        memory: 512Mi
    topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels:
            app.kubernetes.io/name: cloudnative-pg
    rbac:
      aggregateClusterRoles: true
  objects:
    - apiVersion: policy/v1
      kind: PodDisruptionBudget
      metadata:
        name: cloudnative-pg
        namespace: cnpg-system
      spec:
        maxUnavailable: 1
        selector:
          matchLabels:
            app.kubernetes.io/name: cloudnative-pg
luna: {}
terra: {}
home: {}
sol with v1.7:
  chart/version: 0.29.2
