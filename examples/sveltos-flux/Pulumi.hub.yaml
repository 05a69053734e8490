config:
  orrery:cluster:
    id: 110
    release: stable
    purpose: production
    domain: hub.k8s.example.net
    network: { mode: vlan, primaryFamily: ipv4 }

    controlPlanes: { count: 3 }
    workers:
      wk: { count: 3, memoryMiB: 12288 }

    addons:
      cert-manager: true
      external-secrets: true
      reloader: true
      cloudnative-pg: true
      ingress-nginx: true
      proxmox-csi:
        settings:
          url: https://pve01.example.net:8006/api2/json
          storageClasses: [{ name: proxmox, storage: rbd-vm, default: true }]

      openbao: { settings: { host: bao.k8s.example.net, selfSetUp: {} } }
      powerdns: { settings: { zones: [k8s.example.net], address: 10.110.27.53 } }
      external-dns-powerdns:
        settings: { url: "http://powerdns-api.powerdns.svc:8081", domains: [k8s.example.net], ownerId: hub }
      minio: { delivery: flux }

      cluster-api-operator: true
      sveltos: true
      flux:
        settings:
          repository: { url: "https://git.example.net/platform/clusters.git", takesOver: true }

    downstream:
      domain: k8s.example.net
      # Flux applies the clusters from Git.
      delivery: git
      takesOver: true
      proxmox: { url: "https://pve01.example.net:8006", pool: downstream, templatePool: templates }
      # Cilium announces load balancers with ARP, so they are in the subnet of the nodes.
      network: { nodeSubnet: 10.10.40.0/23, loadBalancerRange: 10.10.41.0/24, announcements: l2 }
      # Each cluster gets External Secrets and cert-manager with access to OpenBAO, and its records in PowerDNS.
      vault: true
      dns: true
      addons:
        trust-manager: true
        # With their own token and storage, the clusters cannot reach the disks of hub: docs/security.md#credentials.
        proxmox-csi:
          settings:
            tokenId: downstream-csi@pve!csi
            storageClasses: [{ name: proxmox, storage: rbd-downstream, default: true }]
      # Signs the Ingress kube.<cluster>.k8s.example.net, which Sveltos creates once capsule-proxy has an address.
      kubeRouteIssuer: cluster-ca
      clusters:
        shop:
          id: 1
          workers: 2
          # The labels select the profiles of Sveltos.
          labels: { fluxcd: "true", cert-manager: "true", capsule: "true", monitoring: "true", ingress-controller: "true" }
          addons:
            # `npx orrery secrets` asks for the URL. Other types are slack and email.
            kube-prometheus-stack: { settings: { alerts: { default: ops, receivers: { ops: { type: webhook } } } } }
            flux:
              settings:
                repository: { url: "https://git.example.net/platform/clusters.git", path: clusters/shop/apps }
