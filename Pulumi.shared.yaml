# yaml-language-server: $schema=config/stack.schema.json
config:
  orrery:shared:
    proxmox:
      # Your hosts and storages, by the names that Proxmox VE shows.
      hosts:
        pve01: {}
        pve02: {}
        pve03: {}
      storages:
        # `shared: true`: all hosts see the same files, so an image is stored once.
        resources: { shared: true, content: [iso] }
        rbd-vm: { shared: true, content: [images] }
      imageStorage: resources
      diskStorage: rbd-vm
      # Resource pool of the VMs, which docs/first-cluster.md creates.
      pool: orrery

    # A release is a set of versions that were tested together. Every cluster names one.
    releases:
      stable:
        talos: v1.13.9
        kubernetes: 1.35.12
        cilium: 1.19.11
        # Ready-made images of the public Image Factory.
        image: { source: factory }
        extensions:
          - name: siderolabs/qemu-guest-agent
