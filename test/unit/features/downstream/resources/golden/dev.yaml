apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata:
  name: dev
  namespace: dev
  annotations:
    orrery/id: "2"
  labels:
    cluster.x-k8s.io/cluster-name: dev
spec:
  clusterNetwork:
    pods:
      cidrBlocks:
        - 172.18.0.0/17
    serviceDomain: cluster.local
    services:
      cidrBlocks:
        - 172.18.128.0/20
  controlPlaneRef:
    kind: TalosControlPlane
    name: dev-control-plane
    apiGroup: controlplane.cluster.x-k8s.io
  infrastructureRef:
    kind: HarvesterCluster
    name: dev
    apiGroup: infrastructure.cluster.x-k8s.io
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
kind: HarvesterCluster
metadata:
  name: dev
  namespace: dev
  labels:
    cluster.x-k8s.io/cluster-name: dev
spec:
  identitySecret:
    name: dev-harvester
    namespace: dev
  loadBalancerConfig:
    description: Kubernetes API of dev
    ipPool:
      gateway: 10.10.40.1
      rangeEnd: 10.10.40.32
      rangeStart: 10.10.40.32
      subnet: 10.10.40.0/24
      vmNetwork: default/vlan40
    ipamType: pool
    listeners: []
  server: https://harvester.example.net:6443
  targetNamespace: orrery
  vmNetworkConfig:
    dnsServers:
      - 1.1.1.1
    gateway: 10.10.40.1
    ipPool:
      gateway: 10.10.40.1
      rangeEnd: 10.10.40.47
      rangeStart: 10.10.40.33
      subnet: 10.10.40.0/24
      vmNetwork: default/vlan40
    subnetMask: 255.255.255.0
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
kind: HarvesterMachineTemplate
metadata:
  name: dev-control-plane-9d3206e7
  namespace: dev
  labels:
    cluster.x-k8s.io/cluster-name: dev
spec:
  template:
    spec:
      cpu: 4
      firmware:
        efi: true
      memory: 8192Mi
      networks:
        - default/vlan40
      sshKeyPair: default/unused
      sshUser: talos
      volumes:
        - bootOrder: 1
          imageName: default/talos-v1.11.5
          volumeSize: 40Gi
          volumeType: image
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
kind: HarvesterMachineTemplate
metadata:
  name: dev-workers-9d3206e7
  namespace: dev
  labels:
    cluster.x-k8s.io/cluster-name: dev
spec:
  template:
    spec:
      cpu: 4
      firmware:
        efi: true
      memory: 8192Mi
      networks:
        - default/vlan40
      sshKeyPair: default/unused
      sshUser: talos
      volumes:
        - bootOrder: 1
          imageName: default/talos-v1.11.5
          volumeSize: 40Gi
          volumeType: image
---
apiVersion: bootstrap.cluster.x-k8s.io/v1alpha3
kind: TalosConfigTemplate
metadata:
  name: dev-workers-5c37f7e1
  namespace: dev
  labels:
    cluster.x-k8s.io/cluster-name: dev
spec:
  template:
    spec:
      generateType: worker
      hostname:
        source: MachineName
      strategicPatches:
        - |
          machine:
            install:
              disk: /dev/vda
              image: factory.talos.dev/nocloud-installer/376567988ad370138ad8b2698212367b8edcb69b5fd68c80be1f2ec7d603b4ba:v1.11.5
            kubelet:
              nodeIP:
                validSubnets:
                  - 10.10.40.0/24
            network:
              nameservers:
                - 1.1.1.1
            time:
              servers:
                - time.cloudflare.com
          cluster:
            network:
              cni:
                name: none
            proxy:
              disabled: true
      talosVersion: v1.11
---
apiVersion: controlplane.cluster.x-k8s.io/v1alpha3
kind: TalosControlPlane
metadata:
  name: dev-control-plane
  namespace: dev
  labels:
    cluster.x-k8s.io/cluster-name: dev
spec:
  controlPlaneConfig:
    controlplane:
      generateType: controlplane
      hostname:
        source: MachineName
      strategicPatches:
        - |
          machine:
            install:
              disk: /dev/vda
              image: factory.talos.dev/nocloud-installer/376567988ad370138ad8b2698212367b8edcb69b5fd68c80be1f2ec7d603b4ba:v1.11.5
            kubelet:
              nodeIP:
                validSubnets:
                  - 10.10.40.0/24
            network:
              nameservers:
                - 1.1.1.1
            time:
              servers:
                - time.cloudflare.com
          cluster:
            network:
              cni:
                name: none
            proxy:
              disabled: true
        - |
          cluster:
            allowSchedulingOnControlPlanes: false
      talosVersion: v1.11
  infrastructureTemplate:
    apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
    kind: HarvesterMachineTemplate
    name: dev-control-plane-9d3206e7
    namespace: dev
  replicas: 1
  rolloutStrategy:
    rollingUpdate:
      maxSurge: 1
    type: RollingUpdate
  version: v1.31.4
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineDeployment
metadata:
  name: dev-workers
  namespace: dev
  annotations:
    cluster.x-k8s.io/cluster-api-autoscaler-node-group-max-size: "3"
    cluster.x-k8s.io/cluster-api-autoscaler-node-group-min-size: "1"
  labels:
    cluster.x-k8s.io/cluster-name: dev
spec:
  clusterName: dev
  rollout:
    strategy:
      rollingUpdate:
        maxSurge: 1
        maxUnavailable: 0
      type: RollingUpdate
  selector:
    matchLabels:
      cluster.x-k8s.io/cluster-name: dev
      cluster.x-k8s.io/deployment-name: dev-workers
  template:
    metadata:
      labels:
        cluster.x-k8s.io/cluster-name: dev
        cluster.x-k8s.io/deployment-name: dev-workers
    spec:
      bootstrap:
        configRef:
          kind: TalosConfigTemplate
          name: dev-workers-5c37f7e1
          apiGroup: bootstrap.cluster.x-k8s.io
      clusterName: dev
      deletion:
        nodeDrainTimeoutSeconds: 0
      infrastructureRef:
        kind: HarvesterMachineTemplate
        name: dev-workers-9d3206e7
        apiGroup: infrastructure.cluster.x-k8s.io
      version: v1.31.4
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineHealthCheck
metadata:
  name: dev-workers
  namespace: dev
  labels:
    cluster.x-k8s.io/cluster-name: dev
spec:
  checks:
    nodeStartupTimeoutSeconds: 1200
    unhealthyNodeConditions:
      - status: Unknown
        timeoutSeconds: 600
        type: Ready
      - status: "False"
        timeoutSeconds: 600
        type: Ready
  clusterName: dev
  remediation:
    triggerIf:
      unhealthyLessThanOrEqualTo: 1
  selector:
    matchLabels:
      cluster.x-k8s.io/cluster-name: dev
      cluster.x-k8s.io/deployment-name: dev-workers
