# Orrery installs what Flux needs to start. Your repository has everything else.
config:
  orrery:cluster:
    id: 102
    release: stable
    network:
      mode: external
      bridge: vmbr0
      nodeSubnets: [192.168.1.0/24]
      gateways: [192.168.1.1]
      vip: 192.168.1.10
      podSubnets: [10.244.0.0/16]
      serviceSubnets: [10.96.0.0/16]
      loadBalancerRanges: [192.168.1.200-192.168.1.220]
    controlPlanes: { count: 1 }
    workers:
      wk: { count: 2 }

    addons:
      # Only CRDs, so it needs no network. Prometheus itself comes from your repository.
      monitoring-crds:
        chart: { repository: "oci://ghcr.io/prometheus-community/charts", name: prometheus-operator-crds, version: 31.0.1 }
        namespace: kube-system
        provides: ["crd:monitoring.coreos.com"]
        values:
          # Deleting a CRD would delete all its objects.
          crds: { annotations: { helm.sh/resource-policy: keep } }

      # The add-ons below wait for Cilium, and therefore also for the CRDs.
      cilium:
        after: [monitoring-crds]
        values:
          prometheus:
            enabled: true
            # With trustCRDsExist, a preview can render the chart before the cluster exists.
            serviceMonitor: { enabled: true, trustCRDsExist: true }
          operator: { prometheus: { serviceMonitor: { enabled: true } } }

      coredns:
        values:
          prometheus: { service: { enabled: true }, monitor: { enabled: true } }

      spegel:
        values:
          serviceMonitor: { enabled: true }

      cert-manager:
        values:
          prometheus: { servicemonitor: { enabled: true } }

      flux-operator:
        chart: { repository: "oci://ghcr.io/controlplaneio-fluxcd/charts", name: flux-operator, version: 0.49.0 }
        namespace: flux-system
        # Your repository can contain certificates, and its images can come from Spegel.
        after: [cert-manager, spegel]
        values:
          serviceMonitor: { create: true }
        manifests:
          - apiVersion: fluxcd.controlplane.io/v1
            kind: FluxInstance
            metadata: { name: flux }
            spec:
              distribution: { version: 2.8.x, registry: ghcr.io/fluxcd }
              sync:
                kind: GitRepository
                url: https://git.example.net/home/cluster.git
                ref: refs/heads/main
                path: clusters/luna
