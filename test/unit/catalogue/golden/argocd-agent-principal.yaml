sol:
  chart:
    repository: oci://ghcr.io/argoproj-labs/argocd-agent
    name: argocd-agent-principal
    version: 0.3.2
  namespace:
    name: argocd
  values:
    fullnameOverride: argocd-agent-principal
    podAnnotations:
      secret.reloader.stakater.com/reload: argocd-agent-principal-tls,argocd-agent-resource-proxy-tls,argocd-agent-ca
    priorityClassName: system-cluster-critical
    resources:
      requests:
        cpu: 100m
        memory: 256Mi
      limits:
        memory: 1Gi
    service:
      type: ClusterIP
    principal:
      listen:
        host: ""
      tls:
        clientCert:
          require: true
          matchSubject: true
        server:
          rootCaSecretName: argocd-agent-ca
      allowedNamespaces: "*"
      namespaceCreate:
        enable: true
      resourceProxy:
        enabled: true
        ca:
          secretName: argocd-agent-shared-client
      redisProxy:
        enabled: false
      additionalArgs:
        - --enable-self-cluster-registration
        - --self-registration-client-cert-secret=argocd-agent-shared-client
        - --keepalive-min-interval=30s
        - --disable-redis-proxy
  objectsBefore:
    - apiVersion: cert-manager.io/v1
      kind: Certificate
      metadata:
        name: argocd-agent-principal-tls
        namespace: argocd
      spec:
        secretName: argocd-agent-principal-tls
        commonName: argocd-agent.undefined
        dnsNames:
          - argocd-agent.undefined
        usages:
          - server auth
          - client auth
        duration: 2160h
        renewBefore: 720h
        privateKey:
          algorithm: RSA
          size: 4096
        issuerRef:
          group: cert-manager.io
          kind: ClusterIssuer
          name: vault
    - apiVersion: cert-manager.io/v1
      kind: Certificate
      metadata:
        name: argocd-agent-resource-proxy-tls
        namespace: argocd
      spec:
        secretName: argocd-agent-resource-proxy-tls
        commonName: argocd-agent-resource-proxy
        dnsNames:
          - argocd-agent-resource-proxy
        usages:
          - server auth
          - client auth
        duration: 2160h
        renewBefore: 720h
        privateKey:
          algorithm: RSA
          size: 4096
        issuerRef:
          group: cert-manager.io
          kind: ClusterIssuer
          name: cluster-ca
    - apiVersion: cert-manager.io/v1
      kind: Certificate
      metadata:
        name: argocd-agent-shared-client
        namespace: argocd
      spec:
        secretName: argocd-agent-shared-client
        commonName: argocd-agent-shared-client
        dnsNames:
          - argocd-agent-shared-client
        usages:
          - server auth
          - client auth
        duration: 87600h
        renewBefore: 720h
        privateKey:
          algorithm: RSA
          size: 4096
        issuerRef:
          group: cert-manager.io
          kind: ClusterIssuer
          name: cluster-ca
  objects:
    - apiVersion: v1
      kind: Service
      metadata:
        name: argocd-agent-principal-outside
        namespace: argocd
        annotations:
          external-dns.alpha.kubernetes.io/hostname: argocd-agent.undefined
          pulumi.com/skipAwait: "true"
      spec:
        type: LoadBalancer
        ipFamilyPolicy: RequireDualStack
        ipFamilies:
          - IPv6
          - IPv4
        selector:
          app.kubernetes.io/name: argocd-agent-principal
          app.kubernetes.io/component: principal
        ports:
          - name: https
            port: 443
            protocol: TCP
            targetPort: 8443
  secrets:
    - configKey: argocdAgentAuthority
      description: CA certificate for the principal and its agents, in PEM
      name: argocd-agent-ca
      namespace: argocd
      keys:
        ca.crt: "{value}"
    - configKey: argocdAgentTokenKey
      random: rsa
      description: "RSA key in PKCS #8 that signs the tokens of agents: openssl genpkey -algorithm RSA"
      name: argocd-agent-jwt
      namespace: argocd
      keys:
        jwt.key: "{value}"
luna: {}
terra: {}
home:
  objectsBefore/0/spec/commonName: argocd-agent.home.example.net
  objectsBefore/0/spec/dnsNames/0: argocd-agent.home.example.net
  objects/0/metadata/annotations/external-dns.alpha.kubernetes.io/hostname: argocd-agent.home.example.net
  objects/0/spec/ipFamilyPolicy: SingleStack
  objects/0/spec/ipFamilies/0: IPv4
  objects/0/spec/ipFamilies/1: null
