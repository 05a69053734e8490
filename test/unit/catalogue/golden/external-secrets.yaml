sol:
  chart:
    repository: https://charts.external-secrets.io
    name: external-secrets
    version: 2.9.0
  namespace:
    name: external-secrets
    podSecurity: restricted
  values:
    installCRDs: true
    crds:
      annotations:
        helm.sh/resource-policy: keep
    replicaCount: 2
    podDisruptionBudget:
      enabled: true
      minAvailable: 1
    topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels:
            app.kubernetes.io/name: external-secrets
    priorityClassName: system-cluster-critical
    leaderElect: true
    resources:
      requests:
        cpu: 10m
        memory: 64Mi
      limits:
        memory: 256Mi
    webhook:
      replicaCount: 2
      podDisruptionBudget:
        enabled: true
        minAvailable: 1
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: external-secrets-webhook
      priorityClassName: system-cluster-critical
      resources:
        requests:
          cpu: 10m
          memory: 32Mi
        limits:
          memory: 128Mi
    certController:
      resources:
        requests:
          cpu: 10m
          memory: 64Mi
        limits:
          memory: 256Mi
luna: {}
terra:
  objects:
    - apiVersion: external-secrets.io/v1
      kind: ClusterSecretStore
      metadata:
        name: infisical
      spec:
        provider:
          infisical:
            hostAPI: https://app.infisical.com/api
            auth:
              universalAuthCredentials:
                clientId:
                  name: infisical
                  namespace: external-secrets
                  key: client-id
                clientSecret:
                  name: infisical
                  namespace: external-secrets
                  key: client-secret
            secretsScope:
              projectSlug: platform
              environmentSlug: prod
              secretsPath: /
  secrets:
    - configKey: infisicalClientSecret
      description: client secret of the machine identity that reads the Infisical project platform
      name: infisical
      namespace: external-secrets
      keys:
        client-id: a1b2c3
        client-secret: "{value}"
home:
  objects:
    - apiVersion: external-secrets.io/v1
      kind: ClusterSecretStore
      metadata:
        name: infisical
      spec:
        provider:
          infisical:
            hostAPI: https://eu.infisical.com/api
            auth:
              universalAuthCredentials:
                clientId:
                  name: infisical
                  namespace: external-secrets
                  key: client-id
                clientSecret:
                  name: infisical
                  namespace: external-secrets
                  key: client-secret
            secretsScope:
              projectSlug: home-ops-iu-g0
              environmentSlug: prod
              secretsPath: /
  secrets:
    - configKey: infisicalClientSecret
      description: client secret of the machine identity that reads the Infisical project home-ops-iu-g0
      name: infisical
      namespace: external-secrets
      keys:
        client-id: 7c5f2d1e-3b0a-4f6d-9a58-2f3b6e1c4d70
        client-secret: "{value}"
sol with v1.5:
  chart/version: 2.15.0
