sol:
  chart:
    repository: https://charts.harvesterhci.io
    name: harvester-csi-driver
    version: 0.1.31
  namespace:
    name: kube-system
  values:
    replicasCount: 2
    cloudConfig:
      secretName: harvester-cloud-config
  objects:
    - apiVersion: policy/v1
      kind: PodDisruptionBudget
      metadata:
        name: harvester-csi-driver-controllers
        namespace: kube-system
      spec:
        maxUnavailable: 1
        selector:
          matchLabels:
            component: csi-controllers
            app.kubernetes.io/instance: harvester-csi
  secrets:
    - configKey: harvesterCloudConfig
      description: kubeconfig for Harvester, with access to the namespace of the cluster's VMs
      name: harvester-cloud-config
      namespace: kube-system
      keys:
        cloud-provider-config: "{value}"
luna: {}
terra: {}
home: {}
sol with v2.1:
  chart/version: 0.1.36
