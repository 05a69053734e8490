# yaml-language-server: $schema=config/stack.schema.json
config:
  orrery:cluster:
    id: 101
    release: stable
    purpose: production
    owner: platform
    contacts: [platform@example.net]
    labels: { environment: production }
    # Refuses to destroy the cluster.
    protect: true

    network: { mode: vlan, bridge: vmbr0 }

    controlPlanes: { count: 3 }
    workers:
      wk: { count: 3 }

    addons:
      coredns: true
      metrics-server: true
      kubelet-csr-approver: true
      cert-manager: true
      external-secrets: true
      # For the downstream clusters below: Cluster API creates them, and Sveltos delivers their platform.
      cluster-api-operator: true
      sveltos: true
      # Route for tenants to the API of the downstream cluster `dev`.
      ingress-nginx: true
      # Argo CD deploys everything in clusters/sol/apps of this repository.
      argocd:
        settings:
          repository: { url: "https://git.example.net/platform/clusters.git" }

    # Clusters that this one creates through Cluster API: docs/downstream-clusters.md. Their addresses are derived from their IDs: 16
    # for nodes and 16 for load balancers each.
    downstream:
      domain: example.net
      # Signs the certificate of kube.dev.example.net; an issuer of cert-manager above.
      kubeRouteIssuer: cluster-ca
      network:
        bridge: vmbr0
        vlanId: 40
        nodeSubnet: 10.10.40.0/24
        gateway: 10.10.40.1
        # Cilium announces these addresses to the gateway by BGP.
        loadBalancerRange: 10.10.50.0/24
      proxmox: { url: "https://pve01.example.net:8006" }
      clusters:
        media:
          id: 1
          controlPlanes: 1
          workers: 2
          labels: { metrics-server: "true", coredns: "true" }
        dev:
          id: 2
          controlPlanes: 1
          workers: { min: 1, max: 3 }
          labels: { metrics-server: "true", coredns: "true", cert-manager: "true", capsule: "true" }
