sol:
  chart:
    repository: https://charts.jetstack.io
    name: trust-manager
    version: v0.24.0
  namespace:
    name: cert-manager
    podSecurity: restricted
  values:
    crds:
      enabled: true
      keep: true
    replicaCount: 2
    priorityClassName: system-cluster-critical
    resources:
      requests:
        cpu: 10m
        memory: 64Mi
      limits:
        memory: 256Mi
    podDisruptionBudget:
      enabled: true
      minAvailable: 1
    topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels:
            app.kubernetes.io/name: trust-manager
    filterExpiredCertificates:
      enabled: true
    filterNonCACerts:
      enabled: true
    app:
      trust:
        namespace: cert-manager
  objects:
    - apiVersion: trust.cert-manager.io/v1alpha1
      kind: Bundle
      metadata:
        name: cluster-trust
      spec:
        sources:
          - useDefaultCAs: true
          - secret:
              name: cluster-ca
              key: tls.crt
        target:
          configMap:
            key: ca-certificates.crt
luna: {}
terra: {}
home: {}
sol with v2.1:
  chart/version: v0.26.0
