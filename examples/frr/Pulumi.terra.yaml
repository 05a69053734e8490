config:
  orrery:cluster:
    id: 103
    release: stable
    purpose: development
    owner: platform
    contacts: [platform@example.net]
    labels: { environment: development }

    # A VNet in the EVPN zone of Pulumi.shared.yaml.
    network: { mode: sdn }

    controlPlanes: { count: 3 }
    workers:
      wk: { count: 3 }

    addons:
      coredns: true
      metrics-server: true
      kubelet-csr-approver: true
      cert-manager: true
      external-secrets: true
