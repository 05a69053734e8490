apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata:
  name: media
  namespace: media
  annotations:
    orrery/id: "1"
  labels:
    cluster.x-k8s.io/cluster-name: media
    cni: cilium
spec:
  clusterNetwork:
    pods:
      cidrBlocks:
        - 172.17.0.0/17
    serviceDomain: cluster.local
    services:
      cidrBlocks:
        - 172.17.128.0/20
  controlPlaneRef:
    kind: TalosControlPlane
    name: media-control-plane
    apiGroup: controlplane.cluster.x-k8s.io
  infrastructureRef:
    kind: ProxmoxCluster
    name: media
    apiGroup: infrastructure.cluster.x-k8s.io
---
apiVersion: infrastructure.cluster.x-k8s.io/v1alpha2
kind: ProxmoxCluster
metadata:
  name: media
  namespace: media
  labels:
    cluster.x-k8s.io/cluster-name: media
spec:
  allowedNodes:
    - pve01
    - pve02
    - pve03
  controlPlaneEndpoint:
    host: 10.10.40.16
    port: 6443
  credentialsRef:
    name: media-proxmox
  dnsServers:
    - 1.1.1.1
  ipv4Config:
    addresses:
      - 10.10.40.17-10.10.40.31
    gateway: 10.10.40.1
    prefix: 24
---
apiVersion: infrastructure.cluster.x-k8s.io/v1alpha2
kind: ProxmoxMachineTemplate
metadata:
  name: media-control-plane-77e702a7
  namespace: media
  labels:
    cluster.x-k8s.io/cluster-name: media
spec:
  template:
    spec:
      checks:
        skipCloudInitStatus: true
        skipQemuGuestAgent: true
      disks:
        bootVolume:
          disk: scsi0
          sizeGb: 40
      format: raw
      full: true
      memoryMiB: 8192
      metadataSettings:
        providerIDInjection: true
      network:
        networkDevices:
          - name: net0
            bridge: vmbr0
            defaultIPv4: true
            model: virtio
            mtu: 1500
            vlan: 40
      numCores: 4
      numSockets: 1
      storage: rbd-vm
      tags:
        - talos
        - media
        - control-plane
      templateSelector:
        matchTags:
          - orrery-template
          - v1.11.5-376567988ad3
      vmIDRange:
        end: 101525
        start: 101501
---
apiVersion: infrastructure.cluster.x-k8s.io/v1alpha2
kind: ProxmoxMachineTemplate
metadata:
  name: media-workers-5d480027
  namespace: media
  labels:
    cluster.x-k8s.io/cluster-name: media
spec:
  template:
    spec:
      checks:
        skipCloudInitStatus: true
        skipQemuGuestAgent: true
      disks:
        bootVolume:
          disk: scsi0
          sizeGb: 40
      format: raw
      full: true
      memoryMiB: 8192
      metadataSettings:
        providerIDInjection: true
      network:
        networkDevices:
          - name: net0
            bridge: vmbr0
            defaultIPv4: true
            model: virtio
            mtu: 1500
            vlan: 40
      numCores: 4
      numSockets: 1
      storage: rbd-vm
      tags:
        - talos
        - media
        - workers
      templateSelector:
        matchTags:
          - orrery-template
          - v1.11.5-376567988ad3
      vmIDRange:
        end: 101525
        start: 101501
---
apiVersion: bootstrap.cluster.x-k8s.io/v1alpha3
kind: TalosConfigTemplate
metadata:
  name: media-workers-37830e76
  namespace: media
  labels:
    cluster.x-k8s.io/cluster-name: media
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
              disk: /dev/sda
              image: factory.talos.dev/nocloud-installer/376567988ad370138ad8b2698212367b8edcb69b5fd68c80be1f2ec7d603b4ba:v1.11.5
            kubelet:
              extraArgs:
                rotate-server-certificates: "true"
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
            externalCloudProvider:
              enabled: true
      talosVersion: v1.11
---
apiVersion: controlplane.cluster.x-k8s.io/v1alpha3
kind: TalosControlPlane
metadata:
  name: media-control-plane
  namespace: media
  labels:
    cluster.x-k8s.io/cluster-name: media
spec:
  controlPlaneConfig:
    controlplane:
      generateType: controlplane
      hostname:
        source: InfrastructureName
      strategicPatches:
        - |
          machine:
            install:
              disk: /dev/sda
              image: factory.talos.dev/nocloud-installer/376567988ad370138ad8b2698212367b8edcb69b5fd68c80be1f2ec7d603b4ba:v1.11.5
            kubelet:
              extraArgs:
                rotate-server-certificates: "true"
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
            externalCloudProvider:
              enabled: true
        - |
          cluster:
            allowSchedulingOnControlPlanes: false
        - |
          machine:
            network:
              interfaces:
                - deviceSelector:
                    physical: true
                  vip:
                    ip: 10.10.40.16
            features:
              kubernetesTalosAPIAccess:
                enabled: true
                allowedRoles:
                  - os:reader
                allowedKubernetesNamespaces:
                  - kube-system
          cluster:
            externalCloudProvider:
              manifests:
                - https://raw.githubusercontent.com/siderolabs/talos-cloud-controller-manager/v1.12.0/docs/deploy/cloud-controller-manager.yml
      talosVersion: v1.11
  infrastructureTemplate:
    apiVersion: infrastructure.cluster.x-k8s.io/v1alpha2
    kind: ProxmoxMachineTemplate
    name: media-control-plane-77e702a7
    namespace: media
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
  name: media-workers
  namespace: media
  labels:
    cluster.x-k8s.io/cluster-name: media
spec:
  clusterName: media
  replicas: 2
  rollout:
    strategy:
      rollingUpdate:
        maxSurge: 1
        maxUnavailable: 0
      type: RollingUpdate
  selector:
    matchLabels:
      cluster.x-k8s.io/cluster-name: media
      cluster.x-k8s.io/deployment-name: media-workers
  template:
    metadata:
      labels:
        cluster.x-k8s.io/cluster-name: media
        cluster.x-k8s.io/deployment-name: media-workers
    spec:
      bootstrap:
        configRef:
          kind: TalosConfigTemplate
          name: media-workers-37830e76
          apiGroup: bootstrap.cluster.x-k8s.io
      clusterName: media
      deletion:
        nodeDrainTimeoutSeconds: 0
      infrastructureRef:
        kind: ProxmoxMachineTemplate
        name: media-workers-5d480027
        apiGroup: infrastructure.cluster.x-k8s.io
      version: v1.31.4
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineHealthCheck
metadata:
  name: media-workers
  namespace: media
  labels:
    cluster.x-k8s.io/cluster-name: media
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
  clusterName: media
  remediation:
    triggerIf:
      unhealthyLessThanOrEqualTo: 1
  selector:
    matchLabels:
      cluster.x-k8s.io/cluster-name: media
      cluster.x-k8s.io/deployment-name: media-workers
