sol:
  chart:
    repository: https://charts.rook.io/release
    name: rook-ceph
    version: v1.19.10
  namespace:
    name: rook-ceph
    podSecurity: privileged
  values:
    crds:
      enabled: true
    priorityClassName: system-cluster-critical
    enableDiscoveryDaemon: false
    csi:
      provisionerReplicas: 2
luna: {}
terra: {}
home: {}
sol with v1.5:
  chart/version: v1.20.7
  values/csi/provisionerReplicas: null
  objectsBefore:
    - apiVersion: v1
      kind: ServiceAccount
      metadata:
        name: rbd-ctrlplugin-sa
        namespace: rook-ceph
    - apiVersion: v1
      kind: ServiceAccount
      metadata:
        name: cephfs-ctrlplugin-sa
        namespace: rook-ceph
    - apiVersion: v1
      kind: ServiceAccount
      metadata:
        name: rbd-nodeplugin-sa
        namespace: rook-ceph
    - apiVersion: v1
      kind: ServiceAccount
      metadata:
        name: cephfs-nodeplugin-sa
        namespace: rook-ceph
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: ClusterRole
      metadata:
        name: rook-ceph-csi-controllers
      rules:
        - apiGroups:
            - ""
          resources:
            - secrets
          verbs:
            - get
            - list
            - watch
        - apiGroups:
            - ""
          resources:
            - configmaps
            - serviceaccounts
          verbs:
            - get
        - apiGroups:
            - ""
          resources:
            - serviceaccounts/token
          verbs:
            - create
        - apiGroups:
            - ""
          resources:
            - events
          verbs:
            - list
            - watch
            - create
            - update
            - patch
        - apiGroups:
            - authentication.k8s.io
          resources:
            - tokenreviews
          verbs:
            - create
        - apiGroups:
            - ""
          resources:
            - nodes
          verbs:
            - get
            - list
            - watch
        - apiGroups:
            - ""
          resources:
            - persistentvolumes
          verbs:
            - get
            - list
            - watch
            - create
            - update
            - patch
            - delete
        - apiGroups:
            - ""
          resources:
            - persistentvolumeclaims
          verbs:
            - get
            - list
            - watch
            - update
            - patch
        - apiGroups:
            - ""
          resources:
            - persistentvolumeclaims/status
          verbs:
            - patch
        - apiGroups:
            - storage.k8s.io
          resources:
            - csinodes
            - storageclasses
            - volumeattachments
            - volumeattributesclasses
          verbs:
            - get
            - list
            - watch
        - apiGroups:
            - storage.k8s.io
          resources:
            - volumeattachments
            - volumeattachments/status
          verbs:
            - patch
        - apiGroups:
            - snapshot.storage.k8s.io
          resources:
            - volumesnapshots
          verbs:
            - get
            - list
            - watch
        - apiGroups:
            - snapshot.storage.k8s.io
          resources:
            - volumesnapshotclasses
            - volumesnapshotcontents
          verbs:
            - get
            - list
            - watch
        - apiGroups:
            - snapshot.storage.k8s.io
          resources:
            - volumesnapshotcontents
            - volumesnapshotcontents/status
          verbs:
            - update
            - patch
        - apiGroups:
            - groupsnapshot.storage.k8s.io
          resources:
            - volumegroupsnapshotclasses
            - volumegroupsnapshotcontents
          verbs:
            - get
            - list
            - watch
        - apiGroups:
            - groupsnapshot.storage.k8s.io
          resources:
            - volumegroupsnapshotcontents
            - volumegroupsnapshotcontents/status
          verbs:
            - update
            - patch
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: ClusterRoleBinding
      metadata:
        name: rook-ceph-csi-controllers
      roleRef:
        apiGroup: rbac.authorization.k8s.io
        kind: ClusterRole
        name: rook-ceph-csi-controllers
      subjects:
        - kind: ServiceAccount
          name: rbd-ctrlplugin-sa
          namespace: rook-ceph
        - kind: ServiceAccount
          name: cephfs-ctrlplugin-sa
          namespace: rook-ceph
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: ClusterRole
      metadata:
        name: rook-ceph-csi-nodes
      rules:
        - apiGroups:
            - ""
          resources:
            - secrets
          verbs:
            - get
            - list
            - watch
        - apiGroups:
            - ""
          resources:
            - configmaps
            - serviceaccounts
          verbs:
            - get
        - apiGroups:
            - ""
          resources:
            - serviceaccounts/token
          verbs:
            - create
        - apiGroups:
            - ""
          resources:
            - events
          verbs:
            - list
            - watch
            - create
            - update
            - patch
        - apiGroups:
            - authentication.k8s.io
          resources:
            - tokenreviews
          verbs:
            - create
        - apiGroups:
            - ""
          resources:
            - nodes
            - persistentvolumeclaims
          verbs:
            - get
        - apiGroups:
            - ""
          resources:
            - persistentvolumes
          verbs:
            - get
            - list
        - apiGroups:
            - storage.k8s.io
          resources:
            - volumeattachments
          verbs:
            - get
            - list
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: ClusterRoleBinding
      metadata:
        name: rook-ceph-csi-nodes
      roleRef:
        apiGroup: rbac.authorization.k8s.io
        kind: ClusterRole
        name: rook-ceph-csi-nodes
      subjects:
        - kind: ServiceAccount
          name: rbd-nodeplugin-sa
          namespace: rook-ceph
        - kind: ServiceAccount
          name: cephfs-nodeplugin-sa
          namespace: rook-ceph
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: Role
      metadata:
        name: rook-ceph-csi
        namespace: rook-ceph
      rules:
        - apiGroups:
            - coordination.k8s.io
          resources:
            - leases
          verbs:
            - get
            - list
            - watch
            - create
            - update
            - delete
        - apiGroups:
            - csiaddons.openshift.io
          resources:
            - csiaddonsnodes
          verbs:
            - get
            - list
            - watch
            - create
            - update
            - delete
        - apiGroups:
            - ""
          resources:
            - pods
          verbs:
            - get
        - apiGroups:
            - apps
          resources:
            - replicasets
          verbs:
            - get
        - apiGroups:
            - apps
          resources:
            - daemonsets/finalizers
            - deployments/finalizers
          verbs:
            - update
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      metadata:
        name: rook-ceph-csi
        namespace: rook-ceph
      roleRef:
        apiGroup: rbac.authorization.k8s.io
        kind: Role
        name: rook-ceph-csi
      subjects:
        - kind: ServiceAccount
          name: rbd-ctrlplugin-sa
          namespace: rook-ceph
        - kind: ServiceAccount
          name: cephfs-ctrlplugin-sa
          namespace: rook-ceph
        - kind: ServiceAccount
          name: rbd-nodeplugin-sa
          namespace: rook-ceph
        - kind: ServiceAccount
          name: cephfs-nodeplugin-sa
          namespace: rook-ceph
  objects:
    - apiVersion: csi.ceph.io/v1
      kind: Driver
      metadata:
        name: rook-ceph.rbd.csi.ceph.com
        namespace: rook-ceph
      spec:
        imageSet:
          name: rook-csi-operator-image-set-configmap
        fsGroupPolicy: File
        cephFsClientType: kernel
        nodePlugin:
          serviceAccountName: rbd-nodeplugin-sa
          priorityClassName: system-node-critical
          tolerations: []
        controllerPlugin:
          serviceAccountName: rbd-ctrlplugin-sa
          priorityClassName: system-cluster-critical
          replicas: 2
          tolerations: []
    - apiVersion: csi.ceph.io/v1
      kind: Driver
      metadata:
        name: rook-ceph.cephfs.csi.ceph.com
        namespace: rook-ceph
      spec:
        imageSet:
          name: rook-csi-operator-image-set-configmap
        fsGroupPolicy: File
        cephFsClientType: kernel
        nodePlugin:
          serviceAccountName: cephfs-nodeplugin-sa
          priorityClassName: system-node-critical
          tolerations: []
        controllerPlugin:
          serviceAccountName: cephfs-ctrlplugin-sa
          priorityClassName: system-cluster-critical
          replicas: 2
          tolerations: []
sol with v2.1:
  chart/version: v1.20.11
