# A platform cluster on bare metal, with downstream clusters on Harvester. No Proxmox VE is needed.
config:
  orrery:shared:
    # The router, which must resolve the names below k8s.example.net.
    dns: { servers: [10.10.30.1] }

    releases:
      stable:
        talos: v1.14.1
        kubernetes: 1.36.8
        cilium: 1.20.6
        defaults: v2.1
        gatewayApi: 1.6.1
        image: { source: factory }
        # Longhorn needs them.
        extensions: [{ name: siderolabs/iscsi-tools }, { name: siderolabs/util-linux-tools }]
      # The downstream clusters. `downstream.harvester.images` names the image of each of their releases.
      tenants:
        talos: v1.14.1
        kubernetes: 1.36.8
        cilium: 1.20.6
        defaults: v2.1
        gatewayApi: 1.6.1
        image: { source: factory }
        extensions: [{ name: siderolabs/qemu-guest-agent }]

    # Orrery configures VLAN 40, its DHCP server and BGP on this router: docs/router.md.
    routers:
      vyos:
        host: 10.10.30.1
        # Replace it with your own: ssh-keyscan -t ed25519 10.10.30.1
        hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIHk
        interface: eth1
        dhcp: { nameServers: [10.10.30.1] }

    # In a terminal, orrery asks before it reboots, drains or deletes. --yes skips the question.
    confirm: true
