machine:
  sysctls:
    net.ipv4.ip_forward: "1"
    net.ipv6.conf.all.accept_ra: "0"
    net.ipv6.conf.default.accept_ra: "0"
    net.ipv6.conf.all.forwarding: "1"
    net.ipv6.conf.all.ndisc_notify: "1"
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
      - fd00::53
    searchDomains:
      - example.net
---
machine:
  kubelet:
    extraConfig:
      maxParallelImagePulls: 5
      serializeImagePulls: false
    nodeIP:
      validSubnets:
        - fd00:104::/64
        - 10.104.0.0/24
---
cluster:
  network:
    cni:
      name: none
    podSubnets:
      - fd00:104:240::/56
      - 10.104.128.0/17
    serviceSubnets:
      - fd00:104:96::/112
      - 10.104.96.0/24
  proxy:
    disabled: true
---
machine:
  registries:
    mirrors:
      docker.io:
        endpoints:
          - https://mirror.example.net
---
apiVersion: v1alpha1
kind: VolumeConfig
name: STATE
encryption:
  provider: luks2
  keys:
    - slot: 0
      nodeID: {}
---
apiVersion: v1alpha1
kind: VolumeConfig
name: EPHEMERAL
encryption:
  provider: luks2
  keys:
    - slot: 0
      nodeID: {}
---
apiVersion: v1alpha1
kind: HostnameConfig
auto: off
hostname: cereswk01
---
machine:
  network:
    interfaces:
      - deviceSelector:
          hardwareAddr: bc:24:11:10:40:21
          physical: true
        addresses:
          - fd00:104::21/64
          - 10.104.0.21/24
        routes:
          - network: ::/0
            gateway: fd00:104::fffe
          - network: 0.0.0.0/0
            gateway: 10.104.0.254
        mtu: 1450
        dhcp: false
      - interface: lo
        addresses:
          - fd00:255:104::21/128
          - 10.255.104.21/32
---
machine:
  install:
    image: registry.example.net/talos/installer:v1.13.9
    disk:
      $patch: delete
    diskSelector:
      busPath: "*/virtio*:0:0:0"
---
machine:
  nodeLabels:
    orrery/owner: platform
    orrery/pool: wk
    orrery/purpose: Test-play
    tier: test
    topology.kubernetes.io/region: proxmox
    topology.kubernetes.io/zone: pve01
  nodeAnnotations:
    note: x
    orrery/contacts: platform@example.net
  kubelet:
    extraConfig:
      registerWithTaints:
        - key: dedicated
          value: test
          effect: NoSchedule
---
machine:
  sysctls:
    net.ipv6.conf.eth0.accept_ra: "0"
---
machine:
  sysctls:
    vm.max_map_count: "262144"
---
apiVersion: v1alpha1
kind: UserVolumeConfig
name: data
provisioning:
  diskSelector:
    match: "!system_disk"
  minSize: 10GiB
  maxSize: 20GiB
filesystem:
  type: xfs
encryption:
  provider: luks2
  keys:
    - slot: 0
      nodeID: {}
---
machine:
  time:
    bootTimeout: 2m0s
---
apiVersion: v1alpha1
kind: WatchdogTimerConfig
device: /dev/watchdog0
timeout: 2m0s
---
apiVersion: v1alpha1
kind: ExtensionServiceConfig
name: bird2
configFiles:
  - mountPath: /usr/local/etc/bird.conf
    content: |
      log stderr all;
      router id 10.255.104.21;

      protocol device {
        scan time 10;
      }

      protocol direct loopbacks {
        interface "lo";
        ipv4;
        ipv6;
      }

      protocol kernel kernel_ipv4 {
        learn off;
        merge paths on;
        ipv4 {
          import none;
          export where proto = "host";
        };
      }

      protocol kernel kernel_ipv6 {
        learn off;
        merge paths on;
        ipv6 {
          import none;
          export where proto = "host";
        };
      }

      protocol bgp host {
        local as 4210104021;
        neighbor fe80::255:ffff as 4200001000;
        interface "eth0";
        keepalive time 10;
        hold time 30;
        ttl security on;
        graceful restart on;
        ipv4 {
          extended next hop on;
          import where net = 0.0.0.0/0;
          export where net ~ [ 10.255.104.21/32, 10.104.27.0/24+, 10.104.128.0/17+ ];
          next hop self;
        };
        ipv6 {
          import where net = ::/0;
          export where net ~ [ fd00:255:104::21/128, fd00:104:1b::/120+, fd00:104:240::/56+ ];
          next hop self;
        };
      }

      protocol bgp cilium {
        local as 4210104021;
        neighbor ::1 as 4220104000;
        passive on;
        multihop 2;
        ipv4 {
          extended next hop on;
          import where net ~ [ 10.104.27.0/24+, 10.104.128.0/17+ ];
          export none;
        };
        ipv6 {
          import where net ~ [ fd00:104:1b::/120+, fd00:104:240::/56+ ];
          export none;
        };
      }
---
machine:
  kubelet:
    extraArgs:
      rotate-server-certificates: "true"
---
apiVersion: v1alpha1
kind: KmsgLogConfig
name: logs
url: tcp://[fd00::1]:3478
---
machine:
  kubelet:
    extraArgs:
      v: "4"
---
machine:
  sysctls:
    fs.inotify.max_user_watches: "1048576"
