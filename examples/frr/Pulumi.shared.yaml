# Clusters in an EVPN network of Proxmox VE. FRR runs on every node and announces the addresses of the cluster by BGP to the
# host. docs/router.md describes what the hosts need.
config:
  orrery:shared:
    proxmox:
      hosts:
        # Addresses that the hosts use for EVPN among each other.
        pve01: { addresses: [10.255.0.1] }
        pve02: { addresses: [10.255.0.2] }
        pve03: { addresses: [10.255.0.3] }
      storages:
        # `shared: true`: all hosts see the same files, so an image is stored once.
        resources: { shared: true, content: [iso, import, snippets] }
        rbd-vm: { shared: true, content: [images] }
      imageStorage: resources
      diskStorage: rbd-vm
      # Resource pool of the VMs, which docs/first-cluster.md creates.
      pool: orrery
      # PCI devices for nodes, by a name of your choice. `lspci -Dnnv` on a host shows the values.
      pciMappings:
        igpu:
          - { host: pve01, id: "8086:a780", path: "0000:00:02.0", iommuGroup: 0, subsystemId: "8086:7270" }
          - { host: pve02, id: "8086:a780", path: "0000:00:02.0", iommuGroup: 0, subsystemId: "8086:7270" }
          - { host: pve03, id: "8086:a780", path: "0000:00:02.0", iommuGroup: 0, subsystemId: "8086:7270" }

    releases:
      stable:
        talos: v1.11.5
        kubernetes: 1.31.4
        cilium: 1.18.4
        defaults: v2.1
        # No Image Factory has the FRR extension. Docker builds the images on the machine that runs Pulumi, and the installer is
        # pushed to this registry.
        image:
          source: imager
          repository: registry.example.net/talos
        extensions:
          - name: siderolabs/intel-ucode
            image: ghcr.io/siderolabs/intel-ucode:20250812@sha256:31142ac037235e6779eea9f638e6399080a1f09e7c323ffa30b37488004057a5
          - name: siderolabs/qemu-guest-agent
            image: ghcr.io/siderolabs/qemu-guest-agent:10.0.2@sha256:9720300de00544eca155bc19369dfd7789d39a0e23d72837a7188f199e13dc6c
          - name: siderolabs/crun
            image: ghcr.io/siderolabs/crun:1.24@sha256:157f1c563931275443dd46fbc44c854c669f5cf4bbc285356636a57c6d33caed
          - name: siderolabs/ctr
            image: ghcr.io/siderolabs/ctr:v2.1.5@sha256:73abe655f96bb40a02fc208bf2bed695aa02a85fcd93ff521a78bb92417652c5
        # FRR with the configuration that Orrery writes. Versions from 1.1 on generate their own.
        customExtensions:
          - name: frr
            image: ghcr.io/sulibot/frr-talos-extension:v1.0.18@sha256:b6cd79caf2068ffba94bb69d855a1d6db1d83076a79fa9dc0f68eef6ced9bc44
            enabled: true
        kernelArguments: [talos.unified_cgroup_hierarchy=1]
        bgpSpeaker: frr

    # EVPN zone of all clusters in mode `sdn`. Traffic leaves it through the exit nodes.
    sdn:
      zone: evpnz1
      vrfVni: 4096
      mtu: 1450
      exitNodes: [pve01, pve02, pve03]
      primaryExitNode: pve01
      routeTargetImport: "65000:1"

    # Prefixes of your provider, for nodes that are reachable from outside. Cluster C gets the /64 number C of each.
    # ipv6GlobalPrefixes: ["2001:db8:1000::/48"]

    firewall:
      enabled: true
      # Ranges with access to the Talos and Kubernetes APIs. They must include the machine that runs Pulumi.
      managementRanges: ["fd00:0:0:10::/64", 10.0.10.0/24]

    # In a terminal, orrery asks before it reboots, drains or deletes. --yes skips the question.
    confirm: true
