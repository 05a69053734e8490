# A management cluster with Sveltos and Flux, and downstream clusters on Proxmox VE.
config:
  orrery:shared:
    proxmox:
      hosts: { pve01: {}, pve02: {}, pve03: {} }
      storages:
        resources: { shared: true, content: [iso] }
        rbd-vm: { shared: true, content: [images] }
        rbd-downstream: { shared: true, content: [images] }
      imageStorage: resources
      diskStorage: rbd-vm
      pool: orrery

    # The router, which forwards k8s.example.net to PowerDNS.
    dns: { servers: [10.110.0.254] }

    releases:
      stable:
        talos: v1.14.1
        kubernetes: 1.35.12
        cilium: 1.20.6
        defaults: v2.1
        gatewayApi: 1.6.1
        image: { source: factory }
        extensions: [{ name: siderolabs/qemu-guest-agent }]

    # In a terminal, orrery asks before it reboots, drains or deletes. --yes skips the question.
    confirm: true
