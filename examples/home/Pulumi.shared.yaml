# Only bare-metal machines, without hosts, storages and API token of Proxmox VE.
config:
  orrery:shared:
    releases:
      stable:
        talos: v1.14.1
        kubernetes: 1.35.12
        cilium: 1.19.11
        image: { source: factory }
