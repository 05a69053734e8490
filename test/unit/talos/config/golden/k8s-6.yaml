machine:
  sysctls:
    net.ipv4.ip_forward: "1"
---
machine:
  features:
    kubePrism:
      enabled: true
      port: 7445
    hostDNS:
      enabled: true
      forwardKubeDNSToHost: false
---
machine:
  files:
    - path: /etc/cri/conf.d/20-customization.part
      op: create
      permissions: 384
      content: |
        [plugins."io.containerd.cri.v1.images"]
          discard_unpacked_layers = false
        [plugins."io.containerd.cri.v1.runtime"]
          device_ownership_from_security_context = true
---
machine:
  network:
    nameservers:
      - 10.0.60.2
    disableSearchDomain: true
---
machine:
  kubelet:
    extraConfig:
      maxParallelImagePulls: 5
      serializeImagePulls: false
    nodeIP:
      validSubnets:
        - 10.0.60.0/24
---
cluster:
  network:
    cni:
      name: none
    podSubnets:
      - 10.42.0.0/16
    serviceSubnets:
      - 10.43.0.0/16
  proxy:
    disabled: true
---
apiVersion: v1alpha1
kind: HostnameConfig
auto: off
hostname: k8s-6
---
machine:
  network:
    interfaces:
      - deviceSelector:
          physical: true
        addresses:
          - 10.0.60.26/24
        routes:
          - network: 0.0.0.0/0
            gateway: 10.0.60.1
        mtu: 1500
        dhcp: false
---
machine:
  install:
    image: registry.example.net/talos/installer:v1.13.9
    diskSelector:
      serial: S64DNX06
---
machine:
  nodeLabels:
    orrery/owner: family
    orrery/pool: metal
    orrery/purpose: staging
---
machine:
  sysctls:
    fs.inotify.max_user_instances: "8192"
    fs.inotify.max_user_watches: "1048576"
    net.core.rmem_max: "7500000"
    net.core.wmem_max: "7500000"
---
machine:
  time:
    bootTimeout: 2m0s
---
machine:
  kubelet:
    extraArgs:
      rotate-server-certificates: "true"
