sol:
  chart:
    repository: https://blob.istio.io/istio-release/charts
    name: cni
    version: 1.29.10
  namespace:
    name: istio-system
    podSecurity: privileged
  values:
    profile: ambient
    global:
      hub: docker.io/istio
    ambient:
      ipv6: true
    resources:
      requests:
        cpu: 50m
        memory: 100Mi
luna: {}
terra: {}
home:
  values/ambient/ipv6: false
sol with v1.5:
  chart/version: 1.31.4
sol with v2.1:
  chart/version: 1.32.2
