# yaml-language-server: $schema=config/stack.schema.json
config:
  orrery:cluster:
    id: 103
    release: stable
    purpose: development
    owner: platform
    contacts: [platform@example.net]
    # Labels are on the cluster's objects, and they select add-ons: here CoreDNS and metrics-server.
    labels: { environment: development, coredns: "true", metrics-server: "true" }

    network: { mode: vlan, bridge: vmbr0 }

    controlPlanes: { count: 3 }
    workers:
      wk: { count: 3 }
