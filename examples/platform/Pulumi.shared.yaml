# A management cluster in an EVPN network, with downstream clusters in a VLAN. docs/platform.md deploys it step by step.
config:
  orrery:shared:
    proxmox:
      hosts:
        # Addresses that the hosts use for EVPN among each other.
        pve01: { addresses: [10.255.0.1] }
        pve02: { addresses: [10.255.0.2] }
        pve03: { addresses: [10.255.0.3] }
      storages:
        resources: { shared: true, content: [iso] }
        rbd-vm: { shared: true, content: [images] }
        rbd-downstream: { shared: true, content: [images] }
      imageStorage: resources
      diskStorage: rbd-vm
      pool: orrery

    # The router. Public nameservers do not know the zone of PowerDNS.
    dns: { servers: [10.255.0.254] }

    releases:
      stable:
        talos: v1.14.1
        kubernetes: 1.36.8
        cilium: 1.20.6
        defaults: v2.1
        gatewayApi: 1.6.1
        image: { source: factory }
        extensions:
          - name: siderolabs/qemu-guest-agent
          - name: siderolabs/bird2
        # BIRD on every node announces the addresses of the cluster to its host. docs/router.md lists what the hosts need.
        bgpSpeaker: bird
      # Downstream clusters peer with their router through Cilium. Without a configuration, BIRD would keep their nodes from booting.
      plain:
        talos: v1.14.1
        kubernetes: 1.36.8
        cilium: 1.20.6
        defaults: v2.1
        gatewayApi: 1.6.1
        image: { source: factory }
        extensions:
          - name: siderolabs/qemu-guest-agent

    sdn:
      zone: evpnz1
      vrfVni: 4096
      mtu: 1450
      exitNodes: [pve01, pve02, pve03]
      primaryExitNode: pve01

    # A bucket outside the site for the recovery file, etcd of all clusters, OpenBAO, SeaweedFS and the databases of sol, and the
    # volume of Plex in media: docs/backups.md.
    backup:
      endpoint: https://s3.example.net
      bucket: backups
      accessKeyId: orrery
      # Calls Healthchecks or Uptime Kuma while the backups work. `npx orrery secrets` asks for the URL.
      ping: true
      # Replace it with your own: age-keygen -o ~/backup-key.txt
      publicKey: age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p

    # In a terminal, orrery asks before it reboots, drains or deletes. --yes skips the question.
    confirm: true
