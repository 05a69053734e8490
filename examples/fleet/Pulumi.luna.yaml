config:
  orrery:cluster:
    # Addresses, VM IDs, MAC addresses and the VLAN are derived from the ID: nodes are in 10.102.0.0/24 and fd00:102::/64.
    id: 102
    release: stable
    purpose: staging
    owner: platform
    contacts: [platform@example.net]
    labels: { environment: staging }

    # VLAN 102 on a bridge that every host has. Your router has 10.102.0.254 and fd00:102::fffe in it. To use the
    # existing network of the bridge, see docs/networks.md.
    network: { mode: vlan, bridge: vmbr0 }

    controlPlanes: { count: 3 }
    workers:
      wk: { count: 3 }

    # Add-ons of the platform; docs/reference/add-ons.md lists them. Every cluster also has Cilium and the Gateway API.
    addons:
      coredns: true
      metrics-server: true
      kubelet-csr-approver: true
      cert-manager: true
      external-secrets: true
