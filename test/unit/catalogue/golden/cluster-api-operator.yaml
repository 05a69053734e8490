sol:
  chart:
    repository: https://kubernetes-sigs.github.io/cluster-api-operator
    name: cluster-api-operator
    version: 0.28.0
  namespace:
    name: cluster-api-system
    podSecurity: baseline
  values:
    enableHelmHook: false
    resources:
      manager:
        requests:
          cpu: 100m
          memory: 100Mi
        limits:
          memory: 300Mi
  objects:
    - apiVersion: operator.cluster.x-k8s.io/v1alpha2
      kind: CoreProvider
      metadata:
        name: cluster-api
        namespace: cluster-api-system
        annotations:
          pulumi.com/waitFor: condition=Ready
      spec:
        version: v1.14.2
        fetchConfig:
          url: https://github.com/kubernetes-sigs/cluster-api/releases/v1.14.2/core-components.yaml
    - apiVersion: operator.cluster.x-k8s.io/v1alpha2
      kind: BootstrapProvider
      metadata:
        name: talos
        namespace: cluster-api-system
        annotations:
          pulumi.com/waitFor: condition=Ready
      spec:
        version: v0.6.12
        fetchConfig:
          url: https://github.com/siderolabs/cluster-api-bootstrap-provider-talos/releases/v0.6.12/bootstrap-components.yaml
    - apiVersion: operator.cluster.x-k8s.io/v1alpha2
      kind: ControlPlaneProvider
      metadata:
        name: talos
        namespace: cluster-api-system
        annotations:
          pulumi.com/waitFor: condition=Ready
      spec:
        version: v0.5.13
        fetchConfig:
          url: https://github.com/siderolabs/cluster-api-control-plane-provider-talos/releases/v0.5.13/control-plane-components.yaml
    - apiVersion: operator.cluster.x-k8s.io/v1alpha2
      kind: InfrastructureProvider
      metadata:
        name: proxmox
        namespace: cluster-api-system
        annotations:
          pulumi.com/waitFor: condition=Ready
      spec:
        version: v0.9.0
        fetchConfig:
          url: https://github.com/ionos-cloud/cluster-api-provider-proxmox/releases/v0.9.0/infrastructure-components.yaml
    - apiVersion: operator.cluster.x-k8s.io/v1alpha2
      kind: IPAMProvider
      metadata:
        name: in-cluster
        namespace: cluster-api-system
        annotations:
          pulumi.com/waitFor: condition=Ready
      spec:
        version: v1.1.0
        fetchConfig:
          url: https://github.com/kubernetes-sigs/cluster-api-ipam-provider-in-cluster/releases/v1.1.0/ipam-components.yaml
luna: {}
terra: {}
home: {}
sol with v2.1:
  chart/version: 0.30.1
  objects/0/spec/version: v1.14.5
  objects/0/spec/fetchConfig/url: https://github.com/kubernetes-sigs/cluster-api/releases/v1.14.5/core-components.yaml
