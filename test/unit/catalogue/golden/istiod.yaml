sol:
  chart:
    repository: https://blob.istio.io/istio-release/charts
    name: istiod
    version: 1.29.10
  namespace:
    name: istio-system
    podSecurity: privileged
  values:
    profile: ambient
    base:
      validationFailurePolicy: Fail
    autoscaleEnabled: false
    replicaCount: 2
    resources:
      requests:
        cpu: 200m
        memory: 1Gi
    topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels:
            app: istiod
    ipFamilyPolicy: RequireDualStack
    ipFamilies:
      - IPv6
      - IPv4
    env:
      ISTIO_DUAL_STACK: "true"
    meshConfig:
      defaultConfig:
        proxyMetadata:
          ISTIO_DUAL_STACK: "true"
    global:
      hub: docker.io/istio
      priorityClassName: system-cluster-critical
      defaultPodDisruptionBudget:
        enabled: true
      multiCluster:
        clusterName: sol
luna:
  values/global/multiCluster/clusterName: luna
terra:
  values/global/multiCluster/clusterName: terra
home:
  values/ipFamilyPolicy: SingleStack
  values/ipFamilies/0: IPv4
  values/ipFamilies/1: null
  values/env/ISTIO_DUAL_STACK: null
  values/meshConfig/defaultConfig: null
  values/global/multiCluster/clusterName: home
sol with v1.5:
  chart/version: 1.31.4
sol with v2.1:
  chart/version: 1.32.2
