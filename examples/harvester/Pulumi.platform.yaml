config:
  orrery:cluster:
    id: 30
    release: stable
    purpose: production
    domain: platform.k8s.example.net

    network:
      mode: external
      nodeSubnets: [10.10.30.0/24]
      gateways: [10.10.30.1]
      vip: 10.10.30.10
      podSubnets: [10.42.0.0/16]
      serviceSubnets: [10.43.0.0/16]
      loadBalancerRanges: [10.10.30.224/27]

    controlPlanes: { count: 0 }
    workers: {}
    metal:
      - { role: controlplane, suffix: 11, installDisk: { serial: S64DNX11 } }
      - { role: controlplane, suffix: 12, installDisk: { serial: S64DNX12 } }
      - { role: controlplane, suffix: 13, installDisk: { serial: S64DNX13 } }

    # Zitadel assigns the three client IDs in this file after the first `up`: step 11 of docs/platform.md.
    machine:
      scheduleOnControlPlanes: true
      oidc: { issuerUrl: "https://auth.platform.k8s.example.net", clientId: pending-kubectl, groupsPrefix: "oidc:" }

    delivery: argocd
    labels: { istio: ambient }
    addons:
      longhorn: true
      reloader: true
      external-secrets: true
      cloudnative-pg: true
      cert-manager:
        settings:
          acme: { email: platform@example.net, solver: { type: cloudflare, zones: [example.net] } }
          # Signs the certificates of Argo CD's agents.
          vault: { url: "https://openbao-active.openbao.svc:8200", authoritySecret: cluster-ca }
      envoy-gateway: { delivery: direct, settings: { gateway: { issuer: acme } } }
      # Boots further machines from the network: docs/bare-metal.md.
      tinkerbell: { settings: { address: 10.10.30.250, artifactsAddress: 10.10.30.251 } }

      # Secrets, login and metrics for all clusters: docs/shared-services.md.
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

      cluster-api-operator: { settings: { infrastructure: [harvester] } }
      crossplane: true
      sveltos: true
      argocd-agent-principal: true
      argocd:
        settings:
          repository: { url: "https://git.example.net/platform/clusters.git" }
          login: { clientId: pending-argocd }

    downstream:
      domain: k8s.example.net
      # Argo CD applies a TenantCluster for each cluster, from which Crossplane creates the objects of Cluster API.
      delivery: git
      takesOver: true
      writeAs: tenant-cluster
      # For the clusters that tenants request: docs/downstream-clusters.md#self-service-for-tenants.
      tenantLimits: { nodes: 6, cores: 24, memoryMiB: 49152, diskGiB: 300 }
      # By default, nodes are in VLAN 40 with 10.10.40.0/24, and Cilium announces 10.10.50.0/24 by BGP.
      network: { router: vyos }
      harvester:
        server: https://harvester.example.net:6443
        network: default/vlan40
        images: { tenants: default/talos }
        sshKeyPair: default/unused
      # Each file in clusters/<name>/apps becomes an Application of that cluster's own Argo CD.
      apps: agent
      appsLayout: workloads
      vault: true
      login: true
      addons: { login-roles: *roles }
      kubeRoute: none
      # By default, a cluster has one control plane, and its nodes have 4 cores and 8 GiB.
      clusters:
        media:
          id: 1
          bootTimeoutSeconds: 120
          infrastructure: harvester
          release: tenants
          workers: 2
          # `monitoring` only selects Prometheus together with `fluxcd`.
          labels: { harvester-csi: "true", monitoring: "true", fluxcd: "true" }
          # Through harvester-csi, the admins of media can read and delete the disks of every cluster on Harvester.
          # Unless the platform's team runs media, remove this line and that label.
          allowSharedDisks: true
        dev:
          id: 2
          bootTimeoutSeconds: 120
          infrastructure: harvester
          release: tenants
          workers: { min: 1, max: 3 }
          # With Crossplane, the cluster's users can apply a PlatformService there: docs/downstream-clusters.md#self-service-for-tenants.
          labels: { crossplane: "true", crossplane-helm: "true", monitoring: "true", fluxcd: "true" }
