sol:
  chart:
    repository: https://kubernetes-sigs.github.io/external-dns
    name: external-dns
    version: 1.21.1
  namespace:
    name: external-dns
    podSecurity: restricted
  values:
    fullnameOverride: external-dns-powerdns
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
      name: pdns
    env:
      - name: EXTERNAL_DNS_PDNS_API_KEY
        valueFrom:
          secretKeyRef:
            name: external-dns-powerdns
            key: api-key
    extraArgs:
      pdns-server: https://dns.example.net:8081
      pdns-server-id: localhost
      pdns-skip-tls-verify: false
      txt-wildcard-replacement: _wildcard
  secrets:
    - configKey: powerdnsApiKey
      description: key of the PowerDNS API
      name: external-dns-powerdns
      namespace: external-dns
      keys:
        api-key: "{value}"
luna:
  values/txtOwnerId: luna
terra:
  values/txtOwnerId: terra
home:
  values/domainFilters/0: home.example.net
  values/txtOwnerId: home
