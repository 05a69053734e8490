sol:
  chart:
    repository: https://charts.jetstack.io
    name: cert-manager
    version: v1.21.2
  namespace:
    name: cert-manager
    podSecurity: restricted
  values:
    global:
      priorityClassName: system-cluster-critical
    crds:
      enabled: true
      keep: true
    replicaCount: 2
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
            app.kubernetes.io/instance: cert-manager
            app.kubernetes.io/component: controller
    webhook:
      replicaCount: 2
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
              app.kubernetes.io/instance: cert-manager
              app.kubernetes.io/component: webhook
    cainjector:
      replicaCount: 2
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
              app.kubernetes.io/instance: cert-manager
              app.kubernetes.io/component: cainjector
    config:
      apiVersion: controller.config.cert-manager.io/v1alpha1
      kind: ControllerConfiguration
      enableGatewayAPI: true
    dns01RecursiveNameserversOnly: true
    dns01RecursiveNameservers: https://1.1.1.1/dns-query,https://9.9.9.9/dns-query
  objects:
    - apiVersion: cert-manager.io/v1
      kind: ClusterIssuer
      metadata:
        name: self-signed
      spec:
        selfSigned: {}
    - apiVersion: cert-manager.io/v1
      kind: Certificate
      metadata:
        name: cluster-ca
        namespace: cert-manager
      spec:
        isCA: true
        commonName: sol cluster CA
        secretName: cluster-ca
        duration: 87600h
        renewBefore: 8760h
        privateKey:
          algorithm: ECDSA
          size: 256
          rotationPolicy: Never
        issuerRef:
          group: cert-manager.io
          kind: ClusterIssuer
          name: self-signed
    - apiVersion: cert-manager.io/v1
      kind: ClusterIssuer
      metadata:
        name: cluster-ca
      spec:
        ca:
          secretName: cluster-ca
luna:
  objects/1/spec/commonName: luna cluster CA
terra:
  objects/1/spec/commonName: terra cluster CA
  objects/3:
    apiVersion: cert-manager.io/v1
    kind: ClusterIssuer
    metadata:
      name: acme
    spec:
      acme:
        email: admin@example.net
        server: https://acme-v02.api.letsencrypt.org/directory
        privateKeySecretRef:
          name: acme-account
        solvers:
          - dns01:
              cloudflare:
                apiTokenSecretRef:
                  name: cloudflare-api-token
                  key: api-token
  secrets:
    - configKey: cloudflareToken
      description: Cloudflare API token with permission to edit the DNS zones
      name: cloudflare-api-token
      namespace: cert-manager
      keys:
        api-token: "{value}"
home:
  objects/1/spec/commonName: home cluster CA
  objects/3:
    apiVersion: cert-manager.io/v1
    kind: ClusterIssuer
    metadata:
      name: acme
    spec:
      acme:
        email: admin@example.net
        server: https://acme-v02.api.letsencrypt.org/directory
        privateKeySecretRef:
          name: acme-account
        solvers:
          - dns01:
              cloudflare:
                apiTokenSecretRef:
                  name: cloudflare-api-token
                  key: api-token
            selector:
              dnsZones:
                - example.net
  secrets:
    - configKey: cloudflareToken
      description: Cloudflare API token with permission to edit the DNS zones
      name: cloudflare-api-token
      namespace: cert-manager
      keys:
        api-token: "{value}"
sol with v2.0:
  chart/version: v1.21.4
sol with v2.1:
  chart/version: v1.22.0
