sol:
  chart:
    repository: oci://ghcr.io/spegel-org/helm-charts
    name: spegel
    version: 0.7.4
  namespace:
    name: spegel
    podSecurity: privileged
  values:
    spegel:
      containerdRegistryConfigPath: /etc/cri/conf.d/hosts
      mirroredRegistries: []
      prependExisting: true
    service:
      registry:
        usePreferSameNodeTrafficDistribution: true
    resources:
      requests:
        cpu: 20m
luna: {}
terra: {}
home:
  namespace/name: kube-system
  namespace/podSecurity: null
  values/service/registry/usePreferSameNodeTrafficDistribution: null
  values/service/registry/hostPort: 20020
