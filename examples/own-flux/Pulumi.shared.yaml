# One host with Proxmox VE and its default storages.
config:
  orrery:shared:
    # Commands ask before they change a real cluster.
    confirm: true

    proxmox:
      hosts: { pve: {} }
      storages:
        local: { content: [iso] }
        local-lvm: { content: [images] }
      imageStorage: local
      diskStorage: local-lvm

    # The router. If you add a nameserver that runs in the cluster, keep this one too.
    dns: { servers: [192.168.1.1] }

    releases:
      stable:
        talos: v1.14.1
        kubernetes: 1.36.8
        cilium: 1.20.6
        defaults: v2.1
        gatewayApi: 1.6.1
        image: { source: factory }
        extensions: [{ name: siderolabs/qemu-guest-agent }]
