config:
  orrery:cluster:
    id: 101
    release: stable
    purpose: production
    domain: sol.example.net
    network: { mode: sdn }

    controlPlanes: { count: 3 }
    workers:
      wk: { count: 3 }

    addons:
      metrics-server: true
      kubelet-csr-approver: true
      reloader: true
      cert-manager: true
      external-secrets: true
      cloudnative-pg: true
      proxmox-csi:
        settings:
          url: https://pve01.example.net:8006/api2/json
          storageClasses: [{ name: proxmox, storage: rbd-vm, default: true }]
      envoy-gateway: { settings: { gateway: {} } }

      # Services for all clusters: docs/shared-services.md.
      openbao: { settings: { host: bao.example.net, selfSetUp: {} } }
      zitadel:
        settings:
          gateway: &gateway { name: public, namespace: envoy-gateway-system }
      kube-prometheus-stack: { settings: { receive: { gateway: *gateway } } }
      seaweedfs: { settings: { gateway: *gateway } }
      powerdns: { settings: { zones: [example.net] } }
      external-dns-powerdns:
        settings: { url: "http://powerdns-api.powerdns.svc:8081", domains: [example.net] }

      cluster-api-operator: true
      sveltos: true
      crossplane: true
      # The lab fills this repository with the folder `repository`.
      argocd:
        settings:
          repository: { url: "https://git.example.net/platform/clusters.git" }

    # docs/downstream-clusters.md and docs/downstream-services.md.
    downstream:
      domain: example.net
      proxmox: { url: "https://pve01.example.net:8006" }
      vault: true
      apps: push
      dns: true
      # Tenants can request clusters and services: docs/tenants.md.
      crossplane: true
      kubeRoute: envoy-gateway-system/public
      clusters:
        media:
          id: 1
          release: plain
          labels: { proxmox-csi: "true", openbao-injector: "true", monitoring: "true", fluxcd: "true" }
          bucket: { namespaces: [plex] }
        dev:
          id: 2
          release: plain
          workers: { min: 1, max: 3 }
          labels: { capsule: "true" }
