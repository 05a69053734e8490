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

    # Login with Zitadel. It assigns the three client IDs in this file after the first `up`: docs/shared-services.md.
    machine:
      oidc: { issuerUrl: "https://auth.sol.example.net", clientId: "300000000000000001", groupsPrefix: "oidc:" }

    addons:
      metrics-server: true
      kubelet-csr-approver: true
      reloader: true
      # API servers, Argo CD and Grafana only trust Zitadel with a certificate from a public authority.
      cert-manager:
        settings:
          acme: { email: platform@example.net, solver: { type: cloudflare, zones: [example.net] } }
      external-secrets: true
      cloudnative-pg: true
      proxmox-csi:
        settings:
          url: https://pve01.example.net:8006/api2/json
          storageClasses: [{ name: proxmox, storage: rbd-vm, default: true }]
      envoy-gateway:
        settings:
          gateway: { issuer: acme, passthrough: ["*.example.net"] }

      # Services for all clusters: docs/shared-services.md.
      openbao: { settings: { host: bao.example.net, selfSetUp: {} } }
      zitadel:
        settings:
          gateway: &gateway { name: public, namespace: envoy-gateway-system }
      login-roles: &roles
        settings:
          clusterRoles: { cluster-admin: ["oidc:cluster-admins"], view: ["oidc:developers"] }
      kube-prometheus-stack:
        settings:
          receive: { gateway: *gateway }
          login: { clientId: "300000000000000002" }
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
          login: { clientId: "300000000000000003" }

    # docs/downstream-clusters.md and docs/downstream-services.md.
    downstream:
      domain: example.net
      # The router also peers with the Proxmox hosts, so its ASN must differ from theirs.
      network: { routerAsn: 65000 }
      proxmox: { url: "https://pve01.example.net:8006" }
      vault: true
      apps: push
      dns: true
      login: true
      addons: { login-roles: *roles }
      # Tenants can request clusters and services: docs/tenants.md.
      crossplane: true
      kubeRoute: envoy-gateway-system/public
      kubeRoutePassthrough: true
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
          addons:
            capsule: { settings: { groups: ["oidc:tenants"] } }
            capsule-proxy: { settings: { issuer: vault } }
