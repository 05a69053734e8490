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
      - 1.1.1.1
      - 2606:4700:4700::1111
    disableSearchDomain: true
---
machine:
  kubelet:
    extraConfig:
      maxParallelImagePulls: 5
      serializeImagePulls: false
    nodeIP:
      validSubnets:
        - fd00:103::/64
        - 10.103.0.0/24
---
cluster:
  network:
    cni:
      name: none
    podSubnets:
      - fd00:103:240::/56
      - 10.103.128.0/17
    serviceSubnets:
      - fd00:103:96::/112
      - 10.103.96.0/24
  proxy:
    disabled: true
---
machine:
  certSANs:
    - fd00:103::10
    - 10.103.0.10
cluster:
  apiServer:
    certSANs:
      - 10.103.0.10
---
cluster:
  apiServer:
    extraArgs:
      enable-aggregator-routing: "true"
---
cluster:
  controllerManager:
    extraArgs:
      node-cidr-mask-size-ipv4: "24"
      node-cidr-mask-size-ipv6: "64"
---
cluster:
  etcd:
    extraArgs:
      listen-metrics-urls: http://[::]:2381
    advertisedSubnets:
      - fd00:103::11/128
---
apiVersion: v1alpha1
kind: HostnameConfig
auto: off
hostname: terracp01
---
machine:
  network:
    interfaces:
      - deviceSelector:
          hardwareAddr: bc:24:11:10:30:11
          physical: true
        addresses:
          - fd00:103::11/64
          - 10.103.0.11/24
        routes:
          - network: ::/0
            gateway: fd00:103::fffe
          - network: 0.0.0.0/0
            gateway: 10.103.0.254
        mtu: 1500
        dhcp: false
        vip:
          ip: fd00:103::10
      - interface: lo
        addresses:
          - fd00:255:103::11/128
          - 10.255.103.11/32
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
    orrery/pool: cp
    topology.kubernetes.io/region: proxmox
    topology.kubernetes.io/zone: pve01
---
machine:
  sysctls:
    net.ipv6.conf.eth0.accept_ra: "0"
---
machine:
  time:
    bootTimeout: 2m0s
---
apiVersion: v1alpha1
kind: ExtensionServiceConfig
name: bird2
configFiles:
  - mountPath: /usr/local/etc/bird.conf
    content: |
      log stderr all;
      router id 10.255.103.11;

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

      protocol bfd {
      }

      protocol bgp host {
        local as 4210103011;
        neighbor fe80::255:ffff as 4200001000;
        interface "eth0";
        keepalive time 10;
        hold time 30;
        ttl security on;
        graceful restart on;
        bfd on;
        ipv4 {
          extended next hop on;
          import where net = 0.0.0.0/0;
          export where net ~ [ 10.255.103.11/32, 10.103.27.0/24+, 10.103.128.0/17+ ];
          next hop self;
        };
        ipv6 {
          import where net = ::/0;
          export where net ~ [ fd00:255:103::11/128, fd00:103:1b::/120+, fd00:103:240::/56+ ];
          next hop self;
        };
      }

      protocol bgp cilium {
        local as 4210103011;
        neighbor ::1 as 4220103000;
        passive on;
        multihop 2;
        ipv4 {
          extended next hop on;
          import where net ~ [ 10.103.27.0/24+, 10.103.128.0/17+ ];
          export none;
        };
        ipv6 {
          import where net ~ [ fd00:103:1b::/120+, fd00:103:240::/56+ ];
          export none;
        };
      }
---
cluster:
  coreDNS:
    disabled: true
---
machine:
  kubelet:
    extraArgs:
      rotate-server-certificates: "true"
