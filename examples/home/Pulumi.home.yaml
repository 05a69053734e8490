# Eight small machines without a hypervisor, in an existing network with IPv4 only.
config:
  orrery:cluster:
    id: 60
    release: stable
    # CI deploys each merge. With `production`, it waits until you start the workflow.
    purpose: staging
    owner: family
    domain: home.example.net

    # An existing network with its own router and ranges, and without BGP.
    network:
      mode: external
      nodeSubnets: [10.0.60.0/24]
      gateways: [10.0.60.1]
      vip: 10.0.60.10
      podSubnets: [10.42.0.0/16]
      serviceSubnets: [10.43.0.0/16]
      mtu: 1500
      # Unused addresses of the network, outside the DHCP range. Cilium announces them.
      loadBalancerRanges: [10.0.60.224/27]

    # No virtual machines: all nodes are under `metal`, and do not need the release's extensions for VMs.
    controlPlanes: { count: 0 }
    workers: {}
    metal:
      # Control planes have suffixes from 11 to 20, regardless of their addresses.
      - { name: k8s-1, role: controlplane, suffix: 11, addresses: [10.0.60.21], installDisk: { serial: S64DNX01 }, releaseExtensions: false, extensions: &intel [siderolabs/i915, siderolabs/intel-ucode, siderolabs/mei] }
      - { name: k8s-3, role: controlplane, suffix: 12, addresses: [10.0.60.23], installDisk: { serial: S64DNX03 }, releaseExtensions: false, extensions: *intel }
      - { name: k8s-5, role: controlplane, suffix: 13, addresses: [10.0.60.25], installDisk: { serial: S64DNX05 }, releaseExtensions: false, extensions: *intel }
      # The address of a worker is its suffix: 10.0.60.22 is suffix 22.
      - { name: k8s-2, role: worker, suffix: 22, installDisk: { serial: S64DNX02 }, releaseExtensions: false, extensions: *intel }
      - { name: k8s-6, role: worker, suffix: 26, installDisk: { serial: S64DNX06 }, releaseExtensions: false, extensions: *intel }
      - { name: k8s-7, role: worker, suffix: 27, installDisk: { serial: S64DNX07 }, releaseExtensions: false, extensions: *intel }
      - { name: k8s-8, role: worker, suffix: 28, installDisk: { serial: S64DNX08 }, releaseExtensions: false, extensions: *intel }
      - { name: k8s-9, role: worker, suffix: 29, installDisk: { serial: S64DNX09 }, releaseExtensions: false, extensions: *intel }
      # These two wait for repair: docs/lost-nodes.md.
      - { name: k8s-4, role: worker, suffix: 24, installDisk: { serial: S64DNX04 }, releaseExtensions: false, extensions: *intel, offline: true }
      - { name: k8s-10, role: worker, suffix: 30, installDisk: { serial: S64DNX10 }, releaseExtensions: false, extensions: *intel, offline: true }

    machine:
      # The Pi-hole, which runs outside the cluster. Only it resolves the names below home.example.net.
      dnsServers: [10.0.60.2]
      searchDomains: []
      scheduleOnControlPlanes: true
      # The controller manager and the scheduler listen on all interfaces, so that Prometheus can collect their metrics.
      exposeControlPlaneMetrics: true

    nodes:
      sysctls:
        # For applications that watch many files.
        fs.inotify.max_user_instances: "8192"
        fs.inotify.max_user_watches: "1048576"
        # Buffers for QUIC, which cloudflared uses.
        net.core.rmem_max: "7500000"
        net.core.wmem_max: "7500000"

    # Volumes with a nightly backup, which `up` restores in a rebuilt cluster. `npx orrery status home` lists those without one.
    backup:
      volumes:
        - photos/photos # repository/clusters/home/apps/photos
        - seaweedfs/seaweedfs

    # The platform. Add-ons with `existingSecrets` get theirs from Infisical: repository/clusters/home/apps/secrets.
    delivery: argocd

    addons:
      # Basic services.
      cilium: true
      coredns: true
      metrics-server: true
      kubelet-csr-approver: true
      reloader: { namespace: kube-system }
      spegel: { namespace: kube-system }

      # Storage: Ceph on disks without Talos, and local folders for replicated data.
      snapshot-controller: true
      rook-ceph: true
      rook-ceph-cluster:
        settings:
          disks:
            by: node
            devices:
              k8s-2: [/dev/disk/by-id/ata-EXAMPLE_SSD_2]
              k8s-6: [/dev/disk/by-id/ata-EXAMPLE_SSD_6]
              k8s-7: [/dev/disk/by-id/ata-EXAMPLE_SSD_7]
              k8s-8: [/dev/disk/by-id/ata-EXAMPLE_SSD_8]
              k8s-9: [/dev/disk/by-id/ata-EXAMPLE_SSD_9]
          fileSystem: true
          snapshots: true
      openebs: { namespace: openebs-system }
      # Buckets for applications, on a volume of Ceph.
      seaweedfs:
        existingSecrets: true
        settings:
          buckets: [{ name: photos }]

      # Certificates and secrets.
      cert-manager:
        existingSecrets: true
        delivery: direct # Envoy Gateway needs it, and Argo CD cannot install that
        settings:
          acme: { email: admin@example.net, solver: { type: cloudflare, zones: [example.net] } }
      external-secrets:
        settings:
          infisical:
            url: https://eu.infisical.com/api
            clientId: 7c5f2d1e-3b0a-4f6d-9a58-2f3b6e1c4d70
            project: home-ops-iu-g0
            environment: prod

      # Access: a gateway in the local network, a tunnel from the Internet, and DNS records for both.
      # Routes below home.example.net are private. To publish a service, give it a route with a name directly below example.net,
      # which Cloudflare's free certificate covers, and with the label `public: "true"`. Then add the name to cloudflared.
      envoy-gateway:
        delivery: direct
        namespace: network
        settings:
          gateway:
            hostnames: ["*.home.example.net", "*.example.net"]
            issuer: acme
            # Public DNS records point to the tunnel below.
            annotations: { external-dns.public/target: 6ff42ae2-765d-4adf-8112-31c55c1551ef.cfargotunnel.com }
      cloudflared:
        existingSecrets: true
        namespace: network
        settings:
          account: 0123456789abcdef0123456789abcdef
          tunnelId: 6ff42ae2-765d-4adf-8112-31c55c1551ef
          ingress:
            - hostname: photos.example.net
              service: https://public.network.svc:443
              originRequest: { originServerName: photos.example.net }
      external-dns-cloudflare:
        existingSecrets: true
        namespace: network
        settings:
          domains: [example.net] # the zone
          ownerId: home # must differ for each cluster in the zone
          sources: [gateway-httproute]
          labels: { public: "true" }
          proxied: true
          annotationPrefix: external-dns.public/
      external-dns-pihole:
        existingSecrets: true
        namespace: network
        settings: { url: "http://10.0.60.2" }

      # Argo CD deploys the add-ons from Git, and the applications in clusters/home/apps.
      argocd:
        settings:
          # Each folder syncs separately, so an application that waits for an add-on cannot block the secrets of that add-on.
          repository: { url: "https://git.example.net/home/clusters.git", layout: folders, takesOver: true }
