sol:
  chart:
    repository: oci://ghcr.io/spegel-org/helm-charts
    name: spegel
    version: 0.7.4
  namespace:
    name: spegel
    podSecurity: privileged
  values:
    basicAuthSecretName: spegel-login
    spegel:
      debugWebEnabled: false
      containerdRegistryConfigPath: /etc/cri/conf.d/hosts
      mirroredRegistries: []
      prependExisting: true
    service:
      registry:
        usePreferSameNodeTrafficDistribution: true
    resources:
      requests:
        cpu: 20m
  secrets:
    - configKey: spegelPassword
      description: password with which the nodes fetch images from each other
      name: spegel-login
      namespace: spegel
      keys:
        username: spegel
        password: "{value}"
      random: hex32
luna: {}
terra: {}
home:
  namespace/name: kube-system
  namespace/podSecurity: null
  values/service/registry/usePreferSameNodeTrafficDistribution: null
  values/service/registry/hostPort: 20020
  secrets/0/namespace: kube-system
