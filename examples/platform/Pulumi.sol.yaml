config:
  orrery:cluster:
    id: 101
    release: stable
    purpose: production
    domain: sol.k8s.example.net
    # The hosts have only IPv4.
    network: { mode: sdn, primaryFamily: ipv4, snat: ipv4 }

    controlPlanes: { count: 3 }
    workers:
      # While one worker is drained, three others have room for all pods, and for one server of OpenBAO each.
      wk: { count: 4, memoryMiB: 12288 }

    # OpenBAO and the add-ons' databases need no entry.
    backup:
      volumes: [seaweedfs/seaweedfs]
      exclude: [monitoring/prometheus-*] # only metrics

    # Login with Zitadel. It assigns the three client IDs in this file after the first `up`.
    machine:
      oidc: { issuerUrl: "https://auth.sol.k8s.example.net", clientId: pending-kubectl, groupsPrefix: "oidc:" }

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
          gateway: { issuer: acme, passthrough: ["*.k8s.example.net"] }

      # Services for all clusters: docs/shared-services.md.
      openbao: { settings: { host: bao.k8s.example.net, selfSetUp: {} } }
      zitadel:
        settings:
          gateway: &gateway { name: public, namespace: envoy-gateway-system }
      login-roles: &roles
        settings:
          clusterRoles: { cluster-admin: ["oidc:cluster-admins"], view: ["oidc:developers"] }
      kube-prometheus-stack:
        settings:
          receive: { gateway: *gateway }
          login: { clientId: pending-grafana }
          # `npx orrery secrets` asks for the URL. Other types are slack and email.
          alerts: { default: ops, receivers: { ops: { type: webhook } } }
      seaweedfs: { settings: { gateway: *gateway } }
      # The router forwards this zone to the address. Names that PowerDNS itself needs, such as pve01, are outside of it.
      powerdns: { settings: { zones: [k8s.example.net], address: 10.101.27.53 } }
      external-dns-powerdns:
        settings: { url: "http://powerdns-api.powerdns.svc:8081", domains: [k8s.example.net], ownerId: sol }

      cluster-api-operator: true
      sveltos: true
      crossplane: true
      # The lab fills this repository with the folder `repository`.
      argocd:
        settings:
          repository: { url: "https://git.example.net/platform/clusters.git" }
          login: { clientId: pending-argocd }

    # docs/downstream-clusters.md and docs/downstream-clusters.md#use-shared-services.
    downstream:
      domain: k8s.example.net
      # The router also peers with the Proxmox hosts, so its ASN must differ from theirs.
      network: { routerAsn: 65000 }
      proxmox: { url: "https://pve01.example.net:8006", pool: downstream, templatePool: templates }
      vault: true
      apps: push
      dns: true
      login: true
      addons: { login-roles: *roles }
      # Tenants can request clusters and services: docs/downstream-clusters.md#self-service-for-tenants.
      crossplane: true
      tenantLimits: { nodes: 6, cores: 24, memoryMiB: 49152, diskGiB: 300 }
      kubeRoute: envoy-gateway-system/public
      kubeRoutePassthrough: true
      clusters:
        media:
          id: 1
          release: plain
          # The token of proxmox-csi reaches the disks of all machines in this pool, so dev must be in another one.
          resourcePool: downstream-media
          labels: { proxmox-csi: "true", openbao-injector: "true", monitoring: "true", fluxcd: "true" }
          addons:
            # With its own token and storage, the cluster cannot reach the disks of sol: docs/security.md#credentials.
            proxmox-csi:
              settings:
                tokenId: downstream-csi@pve!csi
                storageClasses: [{ name: proxmox, storage: rbd-downstream, default: true }]
          bucket: { namespaces: [plex] }
          # Create this access key with the policy of `npx orrery backup media --policy`. It only opens the data of media.
          backup: { volumes: [plex/plex], accessKeyId: media }
        dev:
          id: 2
          release: plain
          workers: { min: 1, max: 3 }
          labels: { capsule: "true" }
          addons:
            capsule: { settings: { groups: ["oidc:tenants"] } }
            capsule-proxy: { settings: { issuer: vault } }
