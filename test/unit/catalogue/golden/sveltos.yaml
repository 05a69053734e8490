sol:
  chart:
    repository: https://projectsveltos.github.io/helm-charts
    name: projectsveltos
    version: 1.14.0
  namespace:
    name: projectsveltos
    podSecurity: baseline
  values:
    agent:
      managementCluster: false
    telemetry:
      disabled: true
    registerMgmtClusterJob:
      registerMgmtCluster:
        args:
          - --labels=
          - --service-account-token=true
    shardController:
      enabled: false
    techsupportController:
      enabled: false
    mcpServer:
      enabled: false
  objects:
    - apiVersion: v1
      kind: Namespace
      metadata:
        name: mgmt
    - apiVersion: lib.projectsveltos.io/v1beta1
      kind: SveltosCluster
      metadata:
        name: mgmt
        namespace: mgmt
        labels:
          environment: production
        annotations:
          orrery/name: sol
          orrery/endpoint: fd00:101::10
          orrery/pods: fd00:101:240::/56,10.101.128.0/17
luna:
  objects/1/metadata/labels/environment: staging
  objects/1/metadata/annotations/orrery/name: luna
  objects/1/metadata/annotations/orrery/endpoint: fd00:102::10
  objects/1/metadata/annotations/orrery/pods: fd00:102:240::/56,10.102.128.0/17
terra:
  objects/1/metadata/labels/environment: development
  objects/1/metadata/labels/coredns: "true"
  objects/1/metadata/labels/metrics-server: "true"
  objects/1/metadata/annotations/orrery/name: terra
  objects/1/metadata/annotations/orrery/endpoint: fd00:103::10
  objects/1/metadata/annotations/orrery/pods: fd00:103:240::/56,10.103.128.0/17
home:
  objects/1/metadata/labels: null
  objects/1/metadata/annotations/orrery/name: home
  objects/1/metadata/annotations/orrery/endpoint: 10.0.60.10
  objects/1/metadata/annotations/orrery/pods: 10.42.0.0/16
sol with v2.1:
  chart/version: 1.18.4
