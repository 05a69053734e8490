sol:
  chart:
    repository: oci://ghcr.io/argoproj-labs/argocd-agent
    name: argocd-agent-agent
    version: 0.2.6
  namespace:
    name: argocd
  values:
    fullnameOverride: argocd-agent
    agentMode: managed
    server: argocd-agent.sol.example.net
    serverPort: "443"
    auth: mtls:any
    tlsSecretName: argocd-agent-client-tls
    tlsRootCASecretName: argocd-agent-ca
    deploymentAnnotations:
      secret.reloader.stakater.com/reload: argocd-agent-client-tls,argocd-agent-ca
      configmap.reloader.stakater.com/reload: argocd-agent-params
    priorityClassName: system-cluster-critical
    resources:
      requests:
        cpu: 50m
        memory: 128Mi
      limits:
        memory: 512Mi
  objectsBefore:
    - apiVersion: cert-manager.io/v1
      kind: Certificate
      metadata:
        name: argocd-agent-client-tls
        namespace: argocd
      spec:
        secretName: argocd-agent-client-tls
        commonName: sol
        dnsNames:
          - sol
        usages:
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
  secrets:
    - configKey: argocdAgentAuthority
      description: CA certificate for the principal and its agents, in PEM
      name: argocd-agent-ca
      namespace: argocd
      keys:
        ca.crt: "{value}"
luna:
  objectsBefore/0/spec/commonName: luna
  objectsBefore/0/spec/dnsNames/0: luna
terra:
  objectsBefore/0/spec/commonName: terra
  objectsBefore/0/spec/dnsNames/0: terra
home:
  objectsBefore/0/spec/commonName: home
  objectsBefore/0/spec/dnsNames/0: home
