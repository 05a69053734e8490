sol:
  chart:
    repository: https://charts.min.io
    name: minio
    version: 5.4.0
  namespace:
    name: minio
    podSecurity: baseline
  values:
    image:
      repository: docker.io/pgsty/minio
      tag: RELEASE.2026-08-04T00-00-00Z
    mcImage:
      repository: docker.io/pgsty/mc
      tag: RELEASE.2026-09-16T00-00-00Z
    mode: distributed
    replicas: 4
    drivesPerNode: 1
    persistence:
      enabled: true
      size: 100Gi
    existingSecret: minio-root
    users: []
    buckets: []
    makeBucketJob:
      resources:
        requests:
          cpu: 10m
          memory: 64Mi
        limits:
          memory: 256Mi
    resources:
      requests:
        cpu: 200m
        memory: 1Gi
    topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels:
            app: minio
    podDisruptionBudget:
      enabled: true
      maxUnavailable: 2
    securityContext:
      enabled: true
      runAsNonRoot: true
      seccompProfile:
        type: RuntimeDefault
    containerSecurityContext:
      allowPrivilegeEscalation: false
      capabilities:
        drop:
          - ALL
  secrets:
    - configKey: minioRootPassword
      random: hex32
      description: password of MinIO's root user, 8 characters or more
      name: minio-root
      namespace: minio
      keys:
        rootUser: root
        rootPassword: "{value}"
luna: {}
terra: {}
home:
  values/podDisruptionBudget/maxUnavailable: 1
