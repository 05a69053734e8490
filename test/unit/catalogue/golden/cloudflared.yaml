sol:
  chart:
    repository: https://cloudflare.github.io/helm-charts
    name: cloudflare-tunnel
    version: 0.3.2
  namespace:
    name: cloudflared
    podSecurity: restricted
  values:
    fullnameOverride: cloudflared
    cloudflare:
      tunnelName: sol
      secretName: cloudflared
      ingress:
        - hostname: "*.example.net"
          service: https://public.envoy-gateway-system.svc:443
          originRequest:
            originServerName: cloudflared.example.net
    image:
      repository: docker.io/cloudflare/cloudflared
      tag: 2026.8.2
    replicaCount: 2
    podSecurityContext:
      seccompProfile:
        type: RuntimeDefault
    resources:
      requests:
        cpu: 20m
        memory: 64Mi
      limits:
        memory: 256Mi
  objects:
    - apiVersion: policy/v1
      kind: PodDisruptionBudget
      metadata:
        name: cloudflared
        namespace: cloudflared
      spec:
        maxUnavailable: 1
        selector:
          matchLabels:
            app.kubernetes.io/instance: cloudflared
  secrets:
    - configKey: cloudflareTunnelSecret
      description: secret of the Cloudflare tunnel, from its credentials file
      name: cloudflared
      namespace: cloudflared
      keys:
        credentials.json: '{"AccountTag":"0123456789abcdef","TunnelID":"6ff42ae2-765d-4adf-8112-31c55c1551ef","TunnelName":"sol","TunnelSecret":"{value}"}'
luna:
  values/cloudflare/tunnelName: luna
  secrets/0/keys/credentials.json: '{"AccountTag":"0123456789abcdef","TunnelID":"6ff42ae2-765d-4adf-8112-31c55c1551ef","TunnelName":"luna","TunnelSecret":"{value}"}'
terra:
  values/cloudflare/tunnelName: terra
  secrets/0/keys/credentials.json: '{"AccountTag":"0123456789abcdef","TunnelID":"6ff42ae2-765d-4adf-8112-31c55c1551ef","TunnelName":"terra","TunnelSecret":"{value}"}'
home:
  namespace/name: network
  values/cloudflare/tunnelName: home
  values/cloudflare/ingress/0/hostname: photos.example.net
  values/cloudflare/ingress/0/service: https://public.network.svc:443
  values/cloudflare/ingress/0/originRequest/originServerName: photos.example.net
  objects/0/metadata/namespace: network
  secrets/0/namespace: network
  secrets/0/keys/credentials.json: '{"AccountTag":"0123456789abcdef0123456789abcdef","TunnelID":"6ff42ae2-765d-4adf-8112-31c55c1551ef","TunnelName":"home","TunnelSecret":"{value}"}'
sol with v2.1:
  values/image/tag: 2026.12.2
