sol:
  chart:
    repository: https://kubernetes-sigs.github.io/external-dns
    name: external-dns
    version: 1.21.1
  namespace:
    name: external-dns
    podSecurity: restricted
  values:
    fullnameOverride: external-dns-pihole
    sources:
      - service
      - ingress
      - gateway-httproute
    policy: upsert-only
    domainFilters: []
    annotationPrefix: external-dns.alpha.kubernetes.io/
    registry: noop
    triggerLoopOnEvent: true
    interval: 5m
    resources:
      requests:
        cpu: 10m
        memory: 64Mi
      limits:
        memory: 256Mi
    provider:
      name: pihole
    env:
      - name: EXTERNAL_DNS_PIHOLE_PASSWORD
        valueFrom:
          secretKeyRef:
            name: external-dns-pihole
            key: password
    excludeDomains:
      - "*.sol.internal"
    extraArgs:
      pihole-server: http://pihole.example.net
      pihole-api-version: "6"
      pihole-tls-skip-verify: false
  secrets:
    - configKey: piholePassword
      description: password of Pi-hole's web server
      name: external-dns-pihole
      namespace: external-dns
      keys:
        password: "{value}"
luna:
  values/excludeDomains/0: null
terra:
  values/excludeDomains/0: null
home:
  namespace/name: network
  values/domainFilters/0: home.example.net
  values/excludeDomains/0: "*.home.example.net"
  values/excludeDomains/1: "*.example.net"
  values/extraArgs/pihole-server: http://10.0.60.2
  secrets/0/namespace: network
