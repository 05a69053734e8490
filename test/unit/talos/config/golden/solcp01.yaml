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
        - fd00:101::/64
        - 10.101.0.0/24
---
cluster:
  network:
    cni:
      name: none
    podSubnets:
      - fd00:101:240::/56
      - 10.101.128.0/17
    serviceSubnets:
      - fd00:101:96::/112
      - 10.101.96.0/24
  proxy:
    disabled: true
---
machine:
  certSANs:
    - fd00:101::10
    - 10.101.0.10
cluster:
  apiServer:
    certSANs:
      - 10.101.0.10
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
      - fd00:101::11/128
---
machine:
  network:
    hostname: solcp01
---
machine:
  network:
    interfaces:
      - deviceSelector:
          hardwareAddr: bc:24:11:10:10:11
          physical: true
        addresses:
          - fd00:101::11/64
          - 10.101.0.11/24
        routes:
          - network: ::/0
            gateway: fd00:101::fffe
          - network: 0.0.0.0/0
            gateway: 10.101.0.254
        mtu: 1450
        dhcp: false
        vip:
          ip: fd00:101::10
      - interface: lo
        addresses:
          - fd00:255:101::11/128
          - 10.255.101.11/32
---
machine:
  install:
    image: registry.example.net/talos/installer:v1.11.5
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
name: frr
configFiles:
  - mountPath: /etc/frr/daemons
    content: |
      bgpd=yes
      zebra=yes
      staticd=yes
      bfdd=yes
      vtysh_enable=yes
      zebra_options="-A 127.0.0.1"
      bgpd_options="-A 127.0.0.1"
      staticd_options="-A 127.0.0.1"
      bfdd_options="-A 127.0.0.1"
  - mountPath: /etc/frr/vtysh.conf
    content: |
      service integrated-vtysh-config
  - mountPath: /etc/frr/frr.conf
    content: |
      frr defaults datacenter
      hostname solcp01
      log stdout informational
      service integrated-vtysh-config
      ip prefix-list DEFAULT seq 5 permit 0.0.0.0/0
      ip prefix-list OWN seq 5 permit 10.255.101.11/32
      ip prefix-list CILIUM seq 5 permit 10.101.27.0/24 le 32
      ip prefix-list CILIUM seq 10 permit 10.101.128.0/17 le 32
      ipv6 prefix-list DEFAULT seq 5 permit ::/0
      ipv6 prefix-list OWN seq 5 permit fd00:255:101::11/128
      ipv6 prefix-list CILIUM seq 5 permit fd00:101:1b::/120 le 128
      ipv6 prefix-list CILIUM seq 10 permit fd00:101:240::/56 le 128
      route-map FROM-HOST permit 10
       match ip address prefix-list DEFAULT
      route-map FROM-HOST permit 20
       match ipv6 address prefix-list DEFAULT
      route-map TO-HOST permit 10
       match ip address prefix-list OWN
      route-map TO-HOST permit 20
       match ipv6 address prefix-list OWN
      route-map TO-HOST permit 30
       match ip address prefix-list CILIUM
      route-map TO-HOST permit 40
       match ipv6 address prefix-list CILIUM
      route-map FROM-CILIUM permit 10
       match ip address prefix-list CILIUM
       set ipv6 next-hop global fd00:255:101::11
      route-map FROM-CILIUM permit 20
       match ipv6 address prefix-list CILIUM
       set ipv6 next-hop global fd00:255:101::11
      route-map NOTHING deny 10
      router bgp 4210101011
       bgp router-id 10.255.101.11
       bgp allow-martian-nexthop
       bgp graceful-restart
       no bgp default ipv4-unicast
       neighbor fe80::255:ffff remote-as 4200001000
       neighbor fe80::255:ffff interface eth0
       neighbor fe80::255:ffff description host
       neighbor fe80::255:ffff timers 10 30
       neighbor fe80::255:ffff capability extended-nexthop
       neighbor fe80::255:ffff ttl-security hops 1
       neighbor CILIUM-PEERS peer-group
       neighbor CILIUM-PEERS remote-as 4220101000
       neighbor CILIUM-PEERS description cilium
       neighbor CILIUM-PEERS passive
       neighbor CILIUM-PEERS ebgp-multihop 2
       neighbor CILIUM-PEERS update-source lo
       neighbor CILIUM-PEERS capability extended-nexthop
       bgp listen range ::1/128 peer-group CILIUM-PEERS
       address-family ipv4 unicast
        network 10.255.101.11/32
        neighbor fe80::255:ffff activate
        neighbor fe80::255:ffff route-map FROM-HOST in
        neighbor fe80::255:ffff route-map TO-HOST out
        neighbor CILIUM-PEERS activate
        neighbor CILIUM-PEERS route-map FROM-CILIUM in
        neighbor CILIUM-PEERS route-map NOTHING out
       exit-address-family
       address-family ipv6 unicast
        network fd00:255:101::11/128
        neighbor fe80::255:ffff activate
        neighbor fe80::255:ffff route-map FROM-HOST in
        neighbor fe80::255:ffff route-map TO-HOST out
        neighbor CILIUM-PEERS activate
        neighbor CILIUM-PEERS route-map FROM-CILIUM in
        neighbor CILIUM-PEERS route-map NOTHING out
       exit-address-family
---
cluster:
  coreDNS:
    disabled: true
---
machine:
  kubelet:
    extraArgs:
      rotate-server-certificates: "true"
