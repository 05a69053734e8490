sol:
  chart:
    repository: https://blob.istio.io/istio-release/charts
    name: ztunnel
    version: 1.29.10
  namespace:
    name: istio-system
    podSecurity: privileged
  values:
    profile: ambient
    global:
      hub: docker.io/istio
    multiCluster:
      clusterName: sol
    terminationGracePeriodSeconds: 60
    resources:
      requests:
        cpu: 100m
        memory: 256Mi
luna:
  values/multiCluster/clusterName: luna
terra:
  values/multiCluster/clusterName: terra
home:
  values/multiCluster/clusterName: home
sol with v1.5:
  chart/version: 1.31.4
sol with v2.1:
  chart/version: 1.32.2
