sol:
  chart:
    repository: https://kubernetes-sigs.github.io/external-dns
    name: external-dns
    version: 1.21.1
  namespace:
    name: external-dns
    podSecurity: restricted
  values:
    fullnameOverride: external-dns-cloudflare
    sources:
      - service
      - ingress
      - gateway-httproute
    policy: sync
    domainFilters: []
    annotationPrefix: external-dns.alpha.kubernetes.io/
    registry: txt
    txtOwnerId: sol
    txtPrefix: "%{record_type}-owner."
    triggerLoopOnEvent: true
    interval: 5m
    resources:
      requests:
        cpu: 10m
        memory: 64Mi
      limits:
        memory: 256Mi
    provider:
      name: cloudflare
    env:
      - name: CF_API_TOKEN
        valueFrom:
          secretKeyRef:
            name: external-dns-cloudflare
            key: api-token
    extraArgs:
      cloudflare-proxied: false
  secrets:
    - configKey: cloudflareToken
      description: Cloudflare API token with permission to edit the DNS zones
      name: external-dns-cloudflare
      namespace: external-dns
      keys:
        api-token: "{value}"
luna:
  values/txtOwnerId: luna
terra:
  values/txtOwnerId: terra
home:
  namespace/name: network
  values/sources/0: gateway-httproute
  values/sources/1: null
  values/sources/2: null
  values/domainFilters/0: example.net
  values/annotationPrefix: external-dns.public/
  values/txtOwnerId: home
  values/extraArgs/cloudflare-proxied: true
  values/labelFilter: public=true
  secrets/0/namespace: network
