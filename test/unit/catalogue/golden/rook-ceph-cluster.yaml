sol:
  chart:
    repository: https://charts.rook.io/release
    name: rook-ceph-cluster
    version: v1.19.10
  namespace:
    name: rook-ceph
    podSecurity: privileged
  values:
    operatorNamespace: rook-ceph
    cephClusterSpec:
      mon:
        count: 3
        allowMultiplePerNode: false
      mgr:
        count: 2
        allowMultiplePerNode: false
      network:
        ipFamily: IPv6
      storage:
        useAllNodes: true
        useAllDevices: false
        devicePathFilter: ^/dev/disk/by-path/.*-scsi-0:0:0:1$
      healthCheck:
        muteHealthWarning:
          AUTH_INSECURE_ROTATING_SERVICE_KEY_TYPE:
            policy: mute
          AUTH_INSECURE_CLIENT_KEY_TYPE:
            policy: mute
          AUTH_INSECURE_KEYS_ALLOWED:
            policy: mute
          AUTH_INSECURE_KEYS_CREATABLE:
            policy: mute
      cephConfig:
        global:
          osd_pool_default_size: "3"
          mon_warn_on_pool_no_redundancy: "true"
    cephBlockPools:
      - name: ceph-block
        spec:
          failureDomain: host
          replicated:
            size: 3
            requireSafeReplicaSize: true
        storageClass:
          enabled: true
          name: ceph-block
          isDefault: true
          reclaimPolicy: Delete
          allowVolumeExpansion: true
          volumeBindingMode: Immediate
          parameters:
            imageFormat: "2"
            imageFeatures: layering
            csi.storage.k8s.io/provisioner-secret-name: rook-csi-rbd-provisioner
            csi.storage.k8s.io/provisioner-secret-namespace: rook-ceph
            csi.storage.k8s.io/controller-expand-secret-name: rook-csi-rbd-provisioner
            csi.storage.k8s.io/controller-expand-secret-namespace: rook-ceph
            csi.storage.k8s.io/controller-publish-secret-name: rook-csi-rbd-provisioner
            csi.storage.k8s.io/controller-publish-secret-namespace: rook-ceph
            csi.storage.k8s.io/node-stage-secret-name: rook-csi-rbd-node
            csi.storage.k8s.io/node-stage-secret-namespace: rook-ceph
            csi.storage.k8s.io/fstype: ext4
    cephFileSystems: []
    cephObjectStores: []
    cephBlockPoolsVolumeSnapshotClass:
      enabled: false
      isDefault: false
    cephFileSystemVolumeSnapshotClass:
      enabled: false
      isDefault: false
luna: {}
terra: {}
home:
  values/cephClusterSpec/network/ipFamily: IPv4
  values/cephClusterSpec/storage/useAllNodes: false
  values/cephClusterSpec/storage/devicePathFilter: null
  values/cephClusterSpec/storage/nodes:
    - name: k8s-2
      devices:
        - name: /dev/disk/by-id/ata-EXAMPLE_SSD_2
    - name: k8s-6
      devices:
        - name: /dev/disk/by-id/ata-EXAMPLE_SSD_6
    - name: k8s-7
      devices:
        - name: /dev/disk/by-id/ata-EXAMPLE_SSD_7
    - name: k8s-8
      devices:
        - name: /dev/disk/by-id/ata-EXAMPLE_SSD_8
    - name: k8s-9
      devices:
        - name: /dev/disk/by-id/ata-EXAMPLE_SSD_9
  values/cephFileSystems/0:
    name: ceph-filesystem
    spec:
      metadataPool:
        replicated:
          size: 3
      dataPools:
        - name: data0
          failureDomain: host
          replicated:
            size: 3
      metadataServer:
        activeCount: 1
        activeStandby: true
        priorityClassName: system-cluster-critical
        resources:
          requests:
            cpu: 500m
            memory: 1Gi
          limits:
            memory: 4Gi
    storageClass:
      enabled: true
      name: ceph-filesystem
      pool: data0
      isDefault: false
      reclaimPolicy: Delete
      allowVolumeExpansion: true
      volumeBindingMode: Immediate
      parameters:
        csi.storage.k8s.io/provisioner-secret-name: rook-csi-cephfs-provisioner
        csi.storage.k8s.io/provisioner-secret-namespace: rook-ceph
        csi.storage.k8s.io/controller-expand-secret-name: rook-csi-cephfs-provisioner
        csi.storage.k8s.io/controller-expand-secret-namespace: rook-ceph
        csi.storage.k8s.io/node-stage-secret-name: rook-csi-cephfs-node
        csi.storage.k8s.io/node-stage-secret-namespace: rook-ceph
  values/cephBlockPoolsVolumeSnapshotClass/enabled: true
  values/cephBlockPoolsVolumeSnapshotClass/isDefault: true
  values/cephFileSystemVolumeSnapshotClass/enabled: true
sol with v1.5:
  chart/version: v1.20.7
sol with v2.1:
  chart/version: v1.20.11
