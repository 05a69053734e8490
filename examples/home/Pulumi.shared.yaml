# Only bare-metal machines, without hosts, storages and API token of Proxmox VE.
config:
  orrery:shared:
    releases:
      stable:
        talos: v1.14.1
        kubernetes: 1.35.12
        cilium: 1.20.5
        gatewayApi: 1.6.1
        image: { source: factory }
