sol:
  chart:
    repository: https://charts.longhorn.io
    name: longhorn
    version: 1.12.1
  namespace:
    name: longhorn-system
    podSecurity: privileged
  values:
    persistence:
      defaultClass: true
      defaultClassReplicaCount: 3
      reclaimPolicy: Delete
    defaultSettings:
      nodeDrainPolicy: block-if-contains-last-replica
      kubernetesClusterAutoscalerEnabled: false
      taintToleration: ""
      defaultDataPath: /var/lib/longhorn
      defaultReplicaCount: 3
      concurrentAutomaticEngineUpgradePerNodeLimit: 1
      upgradeChecker: false
      allowCollectingLonghornUsageMetrics: false
    preUpgradeChecker:
      jobEnabled: false
    longhornManager:
      resources:
        requests:
          cpu: 100m
          memory: 256Mi
    longhornUI:
      replicas: 2
    csi:
      kubeletRootDir: /var/lib/kubelet
  machine:
    - nodes: all
      patch:
        machine:
          kubelet:
            extraMounts:
              - destination: /var/lib/longhorn
                type: bind
                source: /var/lib/longhorn
                options:
                  - bind
                  - rshared
                  - rw
      reason: longhorn stores volumes there, and the kubelet mounts them
luna: {}
terra: {}
home: {}
sol with v2.1:
  chart/version: 1.13.1
